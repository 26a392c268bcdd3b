package io.granary.persistence.codec;

import java.io.IOException;

/** Reports compressed bytes that are corrupt, truncated, or beyond the limits of the reader. */
public final class CodecException extends IOException {

    private static final long serialVersionUID = 1;

    CodecException(String message) {
        super(message);
    }

    static CodecException corrupt(String reason) {
        return new CodecException("the compressed data is corrupt (" + reason + ")");
    }

    static CodecException truncated() {
        return new CodecException("the compressed data is truncated");
    }
}
