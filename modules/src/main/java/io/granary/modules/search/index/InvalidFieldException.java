package io.granary.modules.search.index;

/** A field of a key has a value that its type does not allow. The index leaves out the whole key, and FT.INFO shows this text. */
final class InvalidFieldException extends Exception {

    private static final long serialVersionUID = 1L;

    private final String text;

    InvalidFieldException(String text) {
        super(text, null, false, false);
        this.text = text;
    }

    String text() {
        return text;
    }
}
