package io.granary.modules.search;

/** What a row has of the matches of a JSON path. */
enum JsonForm {
    /** The first one. */
    FIRST,
    /** An array of all of them, as in dialect 3. A SORTABLE field with one value stays plain. */
    ARRAYS,
    /** Always an array, for FORMAT EXPAND. */
    EXPANDED
}
