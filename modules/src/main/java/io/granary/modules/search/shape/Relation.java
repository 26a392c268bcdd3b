package io.granary.modules.search.shape;

/** How the shape of a document has to lie to that of a query. */
public enum Relation {
    WITHIN,
    CONTAINS,
    INTERSECTS,
    DISJOINT;

    /** Whether a document's shape has this relation to that of the query. */
    public boolean holds(Shape document, Shape query) {
        return switch (this) {
            case WITHIN -> document.isWithin(query);
            case CONTAINS -> query.isWithin(document);
            case INTERSECTS -> document.intersects(query);
            case DISJOINT -> !document.intersects(query);
        };
    }
}
