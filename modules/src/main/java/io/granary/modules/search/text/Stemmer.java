package io.granary.modules.search.text;

/** Finds the stems of words, so that a search for "run" also finds "running". */
@FunctionalInterface
interface Stemmer {

    /** The stem of a word in lower case. It may be the word itself. */
    String stem(String word);
}
