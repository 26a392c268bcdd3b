package io.granary.node.dispatch;

/**
 * Ends a command that only reads, because its reply has become too long. It is thrown in the middle of a reply. So it is no
 * {@link io.granary.slots.command.CommandException}, after which some commands continue.
 */
public final class ReplyTooLongException extends RuntimeException {

    private static final long serialVersionUID = 1;

    ReplyTooLongException(String message) {
        super(message, null, false, false);
    }
}
