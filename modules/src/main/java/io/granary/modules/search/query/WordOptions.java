package io.granary.modules.search.query;

import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What a command says about all words of its query.
 *
 * @param isStopWord whether the index leaves out a word; the word has the letters of the query
 * @param verbatim   whether only the words themselves count, not other words with the same stem
 * @param fields     the names of the TEXT fields that count; null for all
 * @param slop       how many other words may stand between the words; null if this does not matter
 * @param inOrder    whether the words must have the order of the query
 * @param indexesEmpty whether one of some fields has INDEXEMPTY; null stands for all TEXT fields
 */
public record WordOptions(
        Predicate<String> isStopWord, boolean verbatim, @Nullable List<String> fields, @Nullable Integer slop, boolean inOrder,
        Predicate<@Nullable List<String>> indexesEmpty) {}
