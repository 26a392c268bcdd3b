package io.granary.node.dispatch;

import io.granary.node.client.BlockedClient;
import io.granary.node.client.DeferredCommand;
import io.granary.slots.command.Errors;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A reply that takes long. The client is blocked, but the event loop is not. */
public final class DeferredReply {

    private DeferredReply() {}

    /**
     * Runs {@code task} on another thread, and replies with OK or with the error that the task returns.
     *
     * @param task returns null on success
     */
    public static void answer(NodeCall call, Executor workers, Supplier<@Nullable String> task) {
        if (call.inTransaction()) {
            throw Errors.err("Command not allowed inside a transaction");
        }
        BlockedClient client = call.session().suspension().block(0, DeferredCommand.withoutTimeout());
        workers.execute(() -> {
            // the client also needs an answer if the task throws
            String error = "ERR internal error";
            try {
                error = task.get();
            } finally {
                answer(client, error);
            }
        });
    }

    private static void answer(BlockedClient client, @Nullable String error) {
        client.answer(reply -> {
            if (error == null) {
                reply.ok();
            } else {
                reply.error(error);
            }
        });
    }
}
