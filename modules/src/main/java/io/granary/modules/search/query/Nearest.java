package io.granary.modules.search.query;

/** The end of a query that selects the nearest vectors: {@code [KNN 10 @v $vector]}. */
public record Nearest(String field, int count, String vector, VectorOptions options) {

    /** The name of the distance in rows. */
    public String distanceName() {
        String name = options.distanceName();
        return name == null ? "__" + field + "_score" : name;
    }
}
