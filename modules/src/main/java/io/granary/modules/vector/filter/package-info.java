/**
 * The filter expressions of VSIM, such as {@code .year >= 1980 and .genre in ["drama", "comedy"]}, and the values that they find in the
 * attributes of an element.
 *
 * <p>Texts are strings with one character for each byte. An expression never fails on an element: what cannot be computed does not
 * match, or counts as 0. This package must not know vector sets.
 */
package io.granary.modules.vector.filter;
