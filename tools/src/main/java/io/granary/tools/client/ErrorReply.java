package io.granary.tools.client;

import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/** An error reply of a node, with the node's text. */
public final class ErrorReply extends IOException {

    private static final long serialVersionUID = 1L;
    private static final String OF_TARGET = "ERR Target instance replied with error: ";

    public ErrorReply(String text) {
        super(text);
    }

    /** Returns a reply, or throws it if it is an error. */
    public static Frame check(Frame reply) throws ErrorReply {
        if (reply instanceof ErrorFrame(String message)) {
            throw new ErrorReply(message);
        }
        return reply;
    }

    /** The text of the node, never null. */
    @Override
    public String getMessage() {
        return Objects.requireNonNull(super.getMessage());
    }

    /** The first word of the text: {@code ERR}, {@code LOADING} ... */
    public String code() {
        return new ErrorFrame(getMessage()).code();
    }

    /** Whether the error has one of these codes. */
    public boolean is(String... codes) {
        return List.of(codes).contains(code());
    }

    /** Whether MIGRATE passes on an error of its target that has one of these codes. */
    public boolean isOfTarget(String... codes) {
        return getMessage().startsWith(OF_TARGET) && new ErrorReply(getMessage().substring(OF_TARGET.length())).is(codes);
    }

    public boolean says(ErrorText text) {
        return text.isIn(getMessage());
    }
}
