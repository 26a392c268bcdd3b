package io.granary.modules.search.text;

import java.util.BitSet;

/**
 * Words that a score treats as one word.
 *
 * @param name   stands for these words on all nodes
 * @param words  their numbers in the vocabulary
 * @param fields the numbers of the fields in which they count
 */
record WordGroup(String name, int[] words, BitSet fields) {}
