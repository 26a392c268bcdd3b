package io.granary.tools.client;

import java.io.IOException;

/** A connection has reached another node than the expected one. */
public final class WrongNodeException extends IOException {

    private static final long serialVersionUID = 1L;

    public WrongNodeException(Identity expected) {
        super("another node than " + expected.id() + " answers at this address");
    }
}
