package io.granary.node.commands;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_ASYNC_LOADING;
import static io.granary.slots.command.CommandFlag.NO_MULTI;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.node.client.BlockedClient;
import io.granary.node.client.DeferredCommand;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.snapshot.Saves;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.AclCategory;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.Reach;
import java.util.List;
import java.util.function.Consumer;

/**
 * BGSAVE, LASTSAVE, SAVE. While SAVE runs, only its client waits. In Redis, FLUSHALL has saved before it returns. Here that save runs in
 * the background, so SAVE and BGSAVE wait for it instead of failing.
 */
public final class SnapshotCommands {

    private static final CommandException UNDER_WAY = Errors.err("Background save already in progress");

    private static final CommandException MOVING = Errors.err("Another child process is active (AOF?): can't BGSAVE right now."
            + " Use BGSAVE SCHEDULE in order to schedule a BGSAVE whenever possible.");

    private final Saves saves;

    public SnapshotCommands(Saves saves) {
        this.saves = saves;
    }

    public List<Command<NodeCall>> table() {
        return Command.family(Group.SERVER,
                Command.of("BGSAVE", "[SCHEDULE | CANCEL]", this::bgsave)
                        .doc("1.0.0", "O(1)", "Asynchronously saves the database(s) to disk.")
                        .flags(NO_ASYNC_LOADING, ADMIN, NOSCRIPT)
                        .history("3.2.2", "Added the `SCHEDULE` option."),
                Command.of("LASTSAVE", "", this::lastSave)
                        .reach(Reach.REQUEST)
                        .doc("1.0.0", "O(1)", "Returns the Unix timestamp of the last successful save to disk.")
                        .flags(LOADING, STALE, FAST)
                        .categories(AclCategory.ADMIN, AclCategory.DANGEROUS)
                        .tips("nondeterministic_output"),
                Command.of("SAVE", "", this::save)
                        .doc("1.0.0", "O(N), N keys in all databases.",
                                "Saves the database(s) to disk, and answers when that is done.")
                        .flags(NO_ASYNC_LOADING, ADMIN, NOSCRIPT, NO_MULTI));
    }

    private void bgsave(NodeCall call) {
        call.caller().profile().requireOwnAddress();
        if (call.argc() == 2 && call.is(1, "CANCEL")) {
            cancel(call);
            return;
        }
        if (call.argc() > 2 || call.argc() == 2 && !call.is(1, "SCHEDULE")) {
            throw Errors.SYNTAX;
        }
        boolean schedules = call.argc() == 2;
        if (call.inTransaction()) {
            if (saves.underWay() && !saves.waitsForMove() && !saves.isFlushing()) {
                throw UNDER_WAY;
            }
            call.reply().status(schedule());
        } else if (saves.isFlushing()) {
            afterFlush(call, client -> {
                String status = begin(schedules);
                client.answer(reply -> reply.status(status));
            });
        } else {
            call.reply().status(begin(schedules));
        }
    }

    /** Returns the reply of BGSAVE. */
    private String begin(boolean schedules) {
        if (schedules && saves.waitsForMove()) {
            return schedule();
        }
        if (!saves.begin()) {
            throw refusal();
        }
        return "Background saving started";
    }

    private String schedule() {
        saves.schedule();
        return "Background saving scheduled";
    }

    private CommandException refusal() {
        return saves.waitsForMove() ? MOVING : UNDER_WAY;
    }

    /** Blocks the client, and begins its save when FLUSHALL has no save running. The save begins even if the client has disconnected. */
    private void afterFlush(NodeCall call, Consumer<BlockedClient> begin) {
        BlockedClient client = call.session().suspension().block(0, new DeferredCommand(reply -> answer(reply, false)));
        saves.afterFlush(call.session().channel().eventLoop(), () -> {
            try {
                begin.accept(client);
            } catch (CommandException refused) {
                client.answer(reply -> reply.error(refused.text()));
            }
        });
    }

    private void cancel(NodeCall call) {
        call.reply().status(switch (saves.cancel()) {
            case RUNNING -> "Background saving cancelled";
            case SCHEDULED -> "Scheduled background saving cancelled";
            case NEEDED -> throw Errors.err("This save cannot be cancelled, because the file has keys that FLUSHALL has deleted");
            case NONE -> throw Errors.err("Background saving is currently not in progress or scheduled");
        });
    }

    private void lastSave(NodeCall call) {
        call.caller().profile().requireOwnAddress();
        call.reply().integer(saves.state().savedMs() / 1000);
    }

    private void save(NodeCall call) {
        call.caller().profile().requireOwnAddress();
        if (!saves.isFlushing() && saves.underWay()) {
            throw refusal();
        }
        afterFlush(call, client -> {
            if (!saves.begin(saved -> client.answer(reply -> answer(reply, saved)))) {
                throw refusal();
            }
        });
    }

    private static void answer(ReplyWriter reply, boolean saved) {
        if (saved) {
            reply.ok();
        } else {
            reply.error("ERR");
        }
    }
}
