/**
 * The values of search results, and the expressions of FT.AGGREGATE's APPLY and FILTER that compute with them, such as {@code
 * upper(@name)} or {@code @price * 1.2 > 100}.
 *
 * <p>Texts are strings with one character for each byte. An expression knows the fields of a row only by their number. This package must
 * not know documents, indexes or replies.
 */
package io.granary.modules.search.expression;
