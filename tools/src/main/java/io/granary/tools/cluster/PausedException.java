package io.granary.tools.cluster;

import java.io.IOException;

/** A node is asked no further question, because it would answer only after the end of a pause. */
public final class PausedException extends IOException {

    private static final long serialVersionUID = 1L;

    public PausedException() {
        super("paused by CLIENT PAUSE");
    }
}
