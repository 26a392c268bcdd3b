package io.granary.tools.client;

import java.io.Serial;
import java.net.SocketTimeoutException;

/** No connection was established in time. Unlike the timeout of a reply, this does not show that a process listens. */
public final class ConnectTimeoutException extends SocketTimeoutException {

    @Serial
    private static final long serialVersionUID = 1;

    ConnectTimeoutException(SocketTimeoutException cause) {
        super(cause.getMessage());
    }
}
