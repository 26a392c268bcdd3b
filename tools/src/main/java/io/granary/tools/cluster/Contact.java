package io.granary.tools.cluster;

import io.granary.node.problem.ProblemCode;
import io.granary.tools.client.Access;
import io.granary.tools.client.ConnectTimeoutException;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import javax.net.ssl.SSLHandshakeException;

/** The result of asking a node for its state. Only a node that is {@link Down} may be given up: all others run, and may have keys. */
public sealed interface Contact {

    /** Why the node has not told its state, as a text for people. No decision may depend on it. */
    String reason();

    /** The node has told its state. */
    record Answered() implements Contact {
        @Override
        public String reason() {
            return "";
        }
    }

    /** The node will answer when it has loaded its data. */
    record Loading(String reason, long loadedBytes) implements Contact {

        /** A node that does not tell how far it is. */
        public Loading(String reason) {
            this(reason, -1);
        }
    }

    /** The node will answer when this problem has ended. */
    record Busy(ProblemCode cause, String reason) implements Contact {}

    /** The node does not let the user of this tool in. It may serve other users. */
    record LockedOut(Lock lock, String reason) implements Contact {}

    /** The node has answered with another error, for example because it has no cluster mode. */
    record Refused(String error) implements Contact {
        @Override
        public String reason() {
            return error;
        }
    }

    /**
     * No process answers.
     *
     * @param silent whether the node has accepted the connection. Its process may hang, or only be {@linkplain Survey#withBusyNodes busy}
     */
    record Down(String reason, boolean silent) implements Contact {
        public Down(String reason) {
            this(reason, false);
        }
    }

    /** What keeps a user out. */
    enum Lock { NO_PASSWORD, WRONG_PASSWORD, RIGHTS, CERTIFICATE }

    /** What the failure of a request shows about the node. */
    static Contact after(Exception failure, Access access) {
        return switch (failure) {
            case UnknownHostException _ -> new Down("unknown host");
            case SocketTimeoutException timeout ->
                    new Down("no answer within " + access.timeoutMs() / 1000.0 + " s", !(timeout instanceof ConnectTimeoutException));
            // a proxy also accepts and closes connections to a node that is down
            case SSLHandshakeException failed when !(failed.getCause() instanceof IOException) ->
                    new LockedOut(Lock.CERTIFICATE, "the TLS handshake fails: " + Reason.of(failed));
            case PausedException paused -> new Busy(ProblemCode.PAUSED, Reason.of(paused));
            case ErrorReply error -> after(error);
            default -> new Down(Reason.of(failure));
        };
    }

    /** What an error reply shows about the node. */
    static Contact after(ErrorReply error) {
        String text = error.getMessage();
        return switch (error.code()) {
            case "LOADING" -> new Loading(text);
            case "BUSY" -> new Busy(ProblemCode.SCRIPT_BUSY, text);
            case "NOAUTH" -> new LockedOut(Lock.NO_PASSWORD, "asks for a password: -a, or GRANARY_PASSWORD");
            case "WRONGPASS" -> new LockedOut(Lock.WRONG_PASSWORD, text);
            case "NOPERM" -> new LockedOut(Lock.RIGHTS, text);
            default -> error.says(ErrorText.TOO_MANY_CLIENTS) ? new Busy(ProblemCode.CLIENTS_FULL, text) : new Refused(text);
        };
    }

    /** Whether the node has refused with this error. */
    default boolean says(ErrorText text) {
        return this instanceof Refused(String error) && text.isIn(error);
    }
}
