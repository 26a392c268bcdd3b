package io.granary.modules.search.shape;

import java.util.function.Predicate;

/** How the shape of a document has to lie to that of a query. */
public enum Relation {
    WITHIN,
    CONTAINS,
    INTERSECTS,
    DISJOINT;

    /**
     * Returns the test of whether a document's shape has this relation to that of a query.
     *
     * @param flat whether the coordinates are on a plane. Otherwise they are on the globe, if both shapes have a meaning there
     */
    public Predicate<Shape> to(Shape query, boolean flat) {
        SphericalShape wanted = flat ? null : SphericalShape.of(query);
        if (wanted == null) {
            return document -> holds(document, query);
        }
        Shape wantedOnMap = wanted.onOwnMap();
        Longitudes ofQuery = Longitudes.of(query);
        return document -> {
            // most documents are far away, and a map costs much more than these tests
            if (ofQuery.areApartFrom(Longitudes.of(document))) {
                return this == DISJOINT;
            }
            if (this == CONTAINS && document.isPoint() && !query.isPoint()) {
                return holds(document, query);
            }
            SphericalShape found = SphericalShape.of(document);
            if (found == null) {
                return holds(document, query);
            }
            Shape foundOnMap = this == CONTAINS ? found.onOwnMap() : wanted.onMap(found);
            Shape other = this == CONTAINS ? found.onMap(wanted) : wantedOnMap;
            if (foundOnMap == null || other == null) {
                return this == DISJOINT;
            }
            return holds(foundOnMap, other);
        };
    }

    private boolean holds(Shape document, Shape query) {
        return switch (this) {
            case WITHIN -> document.isWithin(query);
            case CONTAINS -> query.isWithin(document);
            case INTERSECTS -> document.intersects(query);
            case DISJOINT -> !document.intersects(query);
        };
    }
}
