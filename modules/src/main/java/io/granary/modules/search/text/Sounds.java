package io.granary.modules.search.text;

import org.apache.commons.codec.language.DoubleMetaphone;

/** The phonetic codes of words: Double Metaphone, which Redis uses for all languages. */
final class Sounds implements Stemmer {
    /** Redis stores no codes of shorter words. */
    static final int LENGTH_MIN = 3;

    private final DoubleMetaphone codes = new DoubleMetaphone();

    /** The code in capital letters, or the word itself if it has no sound, as a number. */
    @Override
    public String stem(String word) {
        String code = codes.doubleMetaphone(Letters.decoded(word));
        return code == null || code.isBlank() ? word : code;
    }
}
