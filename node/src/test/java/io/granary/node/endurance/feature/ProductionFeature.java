package io.granary.node.endurance.feature;

/** A feature of {@link Features#production}. */
interface ProductionFeature extends Feature {

    @Override
    default boolean leavesDataAtRest() {
        return true;
    }

    @Override
    default boolean worksInAnyDatabase() {
        return true;
    }
}
