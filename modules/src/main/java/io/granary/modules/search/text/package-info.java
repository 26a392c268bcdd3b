/**
 * The index of words: it divides texts into words, finds their stems, keeps where they stand, and computes scores. It gets texts by the
 * numbers of their documents and fields, and never reads a key.
 */
package io.granary.modules.search.text;
