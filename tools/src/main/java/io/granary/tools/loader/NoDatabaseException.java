package io.granary.tools.loader;

import io.granary.tools.client.ErrorReply;
import java.io.IOException;

/** Reports that a cluster does not have a database. */
public final class NoDatabaseException extends IOException {

    private static final long serialVersionUID = 1;

    NoDatabaseException(ErrorReply refusal) {
        super(refusal.getMessage(), refusal);
    }
}
