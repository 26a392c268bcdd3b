package io.granary.node.commands;

import static io.granary.slots.command.CommandFlag.ALLOW_BUSY;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.node.condition.NodeCondition;
import io.granary.node.dispatch.NodeCall;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.Reach;
import java.util.List;

/** The subcommands of CLIENT for what the program behind a connection can do, and for copying data from another server. */
public final class CapabilityCommands {

    private final NodeCondition condition;

    public CapabilityCommands(NodeCondition condition) {
        this.condition = condition;
    }

    public List<Command<NodeCall>> table() {
        return Command.family(Group.CONNECTION,
                Command.of("CLIENT CAPA", "capability [capability ...]", CapabilityCommands::capabilities)
                        .reach(Reach.REQUEST)
                        .doc("Valkey 8.0.0", "O(1)",
                                "A client claims its capability. With `redirect`, a replica without cluster mode names its master.")
                        .flags(NOSCRIPT, LOADING, STALE, ALLOW_BUSY),
                Command.of("CLIENT IMPORT-SOURCE", "<ON | OFF>", this::importSource)
                        .reach(Reach.REQUEST)
                        .doc("Valkey 8.1.0", "O(1)", "Marks the client as one that imports data. With `import-mode`, it sees expired keys.")
                        .flags(NOSCRIPT, LOADING, STALE),
                Command.of("CLIENT NO-KEY-EVICTION", "<ON | OFF>", CapabilityCommands::noKeyEviction)
                        .reach(Reach.REQUEST)
                        .doc("Granary 0.8.0", "O(1)", "Makes a full node reject the writes of this client instead of evicting keys. "
                                + "Only `RESTORE` counts with its real size; other writes count with the length of their request.")
                        .flags(NOSCRIPT, LOADING, STALE));
    }

    /** Unknown names are ignored, because a newer client may have more capabilities. */
    private static void capabilities(NodeCall call) {
        for (int i = 2; i < call.argc(); i++) {
            if (call.is(i, "REDIRECT")) {
                call.session().redirects(true);
            }
        }
        call.reply().ok();
    }

    private static void noKeyEviction(NodeCall call) {
        call.session().noKeyEviction(ClientCommands.onOrOff(call, 2));
        call.reply().ok();
    }

    private void importSource(NodeCall call) {
        boolean off = call.is(2, "OFF");
        if (!off && !condition.importing()) {
            throw Errors.err("Server is not in import mode");
        }
        if (!off && !call.is(2, "ON")) {
            throw Errors.SYNTAX;
        }
        call.session().imports(!off);
        call.reply().ok();
    }
}
