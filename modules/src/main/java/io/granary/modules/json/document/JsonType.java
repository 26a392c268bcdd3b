package io.granary.modules.json.document;

/** The type of a value in a document. */
public enum JsonType {
    NULL("null"),
    BOOLEAN("boolean"),
    INTEGER("integer"),
    NUMBER("number"),
    STRING("string"),
    ARRAY("array"),
    OBJECT("object");

    private final String text;

    JsonType(String text) {
        this.text = text;
    }

    /** The name that JSON.TYPE returns. */
    public String text() {
        return text;
    }

    /** Whether the value is an integer or a double. */
    public boolean isNumeric() {
        return this == INTEGER || this == NUMBER;
    }

    /** Whether the value is an array or an object. */
    public boolean isContainer() {
        return this == ARRAY || this == OBJECT;
    }
}
