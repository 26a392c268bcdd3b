package io.granary.modules.search.schema;

/** The types of fields. The names are those of FT.CREATE. */
public enum FieldType {
    TEXT,
    TAG,
    NUMERIC,
    GEO,
    GEOSHAPE,
    VECTOR
}
