/**
 * Paths into JSON documents: their syntax, their filters, and the search for the values that they select.
 *
 * <p>There are two kinds of paths. A JSONPath begins with {@code $} and selects any number of values. A legacy path, such as
 * {@code .a.b}, is evaluated in the same way, but commands reply one value to it instead of an array. This package only reads
 * documents.
 */
package io.granary.modules.json.path;
