package io.granary.node.keymigration;

import io.granary.slots.command.CommandException;

/** The target or the connection to it has failed. The message is the error for the client, with its error code. */
final class TransferException extends Exception {

    private static final long serialVersionUID = 1;

    private final boolean timedOut;

    private TransferException(String error, boolean timedOut) {
        super(error, null, false, false);
        this.timedOut = timedOut;
    }

    static TransferException connecting() {
        return new TransferException("IOERR error or timeout connecting to the client", true);
    }

    static TransferException writing(boolean timedOut) {
        return new TransferException("IOERR error or timeout writing to target instance", timedOut);
    }

    static TransferException reading(boolean timedOut) {
        return new TransferException("IOERR error or timeout reading to target instance", timedOut);
    }

    /** This node cannot send a key. */
    static TransferException of(CommandException error) {
        return new TransferException(error.text(), true);
    }

    /** The target has answered with an error. */
    static TransferException refused(String error) {
        return new TransferException("ERR Target instance replied with error: " + error, true);
    }

    /** This node has become a replica or is halted, so it must not change its keys any more. */
    static TransferException deposed() {
        return new TransferException("UNBLOCKED force unblock from blocking operation, instance state changed"
                + " (master -> replica?)", true);
    }

    static TransferException unconfirmed() {
        return new TransferException("IOERR error or timeout waiting for the write quorum and the lease of this node", true);
    }

    static TransferException popsInFlight() {
        return new TransferException("TRYAGAIN Popped elements have to return to a key before it can move", true);
    }

    /** Whether a new connection would not help: the timeout has passed, or the target has refused. */
    boolean isFinal() {
        return timedOut;
    }
}
