package io.granary.node.tracking;

import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.node.client.ClientSession;
import io.granary.node.client.KeyTracking;
import io.granary.node.dispatch.NodeCall;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.Reach;
import java.util.ArrayList;
import java.util.List;

/** CLIENT TRACKING and what goes with it: client-side caching. */
public final class TrackingCommands {

    private final Tracking tracking;

    public TrackingCommands(Tracking tracking) {
        this.tracking = tracking;
    }

    public List<Command<NodeCall>> table() {
        return Command.family(Group.CONNECTION,
                Command.of("CLIENT CACHING", "<YES | NO>", TrackingCommands::caching)
                        .reach(Reach.REQUEST)
                        .doc("6.0.0", "O(1)", "Says whether the keys of the next command are tracked.")
                        .flags(NOSCRIPT, LOADING, STALE),
                Command.of("CLIENT GETREDIR", "", (NodeCall call) -> call.reply().integer(redirect(call)))
                        .reach(Reach.REQUEST)
                        .doc("6.0.0", "O(1)", "Tells to which client this connection's invalidations are redirected.")
                        .flags(NOSCRIPT, LOADING, STALE),
                Command.of("CLIENT TRACKING",
                                "<ON | OFF> [REDIRECT client-id] [PREFIX prefix [PREFIX prefix ...]] [BCAST] [OPTIN] [OPTOUT]"
                                        + " [NOLOOP]",
                                this::track)
                        .reach(Reach.FILTERED)
                        .doc("6.0.0", "O(1). Some options may introduce additional complexity.",
                                "Tells the client when keys change that it has read.")
                        .flags(NOSCRIPT, LOADING, STALE),
                Command.of("CLIENT TRACKINGINFO", "", TrackingCommands::info)
                        .reach(Reach.REQUEST)
                        .doc("6.2.0", "O(1)", "Tells how keys are tracked for this connection.")
                        .flags(NOSCRIPT, LOADING, STALE));
    }

    private void track(NodeCall call) {
        TrackingOptions options = TrackingOptions.parse(call, id -> tracking.find(id) != null);
        TrackedClient client = Tracking.of(call.session());
        if (call.is(2, "ON")) {
            options.check(client == null ? null : client.options());
            requireOwnReceiver(call, options.redirect());
            tracking.begin(call.session(), options);
        } else if (!call.is(2, "OFF")) {
            throw Errors.SYNTAX;
        } else if (client != null) {
            client.end();
        }
        call.reply().ok();
    }

    /** A tenant must not write messages into the connection of another user. A session that moves here has passed this check before. */
    private void requireOwnReceiver(NodeCall call, long redirect) {
        ClientSession receiver = redirect == 0 ? null : tracking.find(redirect);
        if (receiver != null && !receiver.user().name().equals(call.session().user().name()) && !call.session().pushedKeys().isAll()
                && !call.session().relocation().replaying()) {
            throw call.deniedCommand("No permissions to redirect to the client of another user");
        }
    }

    private static void caching(NodeCall call) {
        TrackedClient client = Tracking.of(call.session());
        if (client == null) {
            throw Errors.err("CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode"
                    + " enabled");
        }
        if (call.is(2, "YES")) {
            require(client.options().optIn(), "YES", "OPTIN");
        } else if (call.is(2, "NO")) {
            require(client.options().optOut(), "NO", "OPTOUT");
        } else {
            throw Errors.SYNTAX;
        }
        client.giveCaching();
        call.reply().ok();
    }

    private static void require(boolean mode, String word, String name) {
        if (!mode) {
            throw Errors.err(
                    "CLIENT CACHING " + word + " is only valid when tracking is enabled in " + name + " mode.");
        }
    }

    private static long redirect(NodeCall call) {
        KeyTracking state = call.session().tracking();
        return state == null ? -1 : state.redirect();
    }

    private static void info(NodeCall call) {
        TrackedClient client = Tracking.of(call.session());
        ReplyWriter reply = call.reply();
        List<String> flags = client == null ? List.of("off") : flags(client);
        reply.map(3);
        reply.bulk("flags");
        reply.set(flags.size());
        flags.forEach(reply::bulk);
        reply.bulk("redirect");
        reply.integer(redirect(call));
        reply.bulk("prefixes");
        List<byte[]> prefixes = client == null ? List.of() : client.options().prefixes();
        reply.array(prefixes.size());
        prefixes.forEach(reply::bulk);
    }

    private static List<String> flags(TrackedClient client) {
        TrackingOptions options = client.options();
        List<String> flags = new ArrayList<>(List.of("on"));
        if (options.broadcast()) {
            flags.add("bcast");
        }
        if (options.optIn()) {
            flags.add("optin");
            if (client.cachingGiven()) {
                flags.add("caching-yes");
            }
        }
        if (options.optOut()) {
            flags.add("optout");
            if (client.cachingGiven()) {
                flags.add("caching-no");
            }
        }
        if (options.noLoop()) {
            flags.add("noloop");
        }
        if (client.isBroken()) {
            flags.add("broken_redirect");
        }
        return flags;
    }
}
