package io.granary.node.features.source;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_MULTI;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.STALE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;

import io.granary.node.dispatch.NodeCall;
import io.granary.node.info.InfoWriter.Part;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.HelpText;
import io.granary.slots.keyspace.SlotStore;
import io.granary.sources.SourceDefinition;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;

/** SOURCE: the databases and web services from which keys come. */
final class SourceCommands {

    private static final HelpText HELP = new HelpText(
            "LIST",
            "    Return the sources of this node, and what has become of their loads and changes.",
            "PAUSE <name>",
            "    Neither ask a source nor write to it. Changes wait in its queue.",
            "RESUME <name>",
            "    End the pause of a source.",
            "FLUSH <name>",
            "    Wait until a source has all changes of this node.",
            "REFRESH <key>",
            "    Load a key again. Return 1, or 0 if its source has no row for it.");

    private final KeySources sources;

    SourceCommands(KeySources sources) {
        this.sources = sources;
    }

    List<Command<NodeCall>> table() {
        return Command.family(Group.SERVER,
                Command.<NodeCall>container("SOURCE")
                        .doc("Granary 0.1.0", "Depends on subcommand.", "A container for commands on the sources of keys."),
                Command.of("SOURCE FLUSH", "name", (NodeCall call) -> sources.flush(call.session(), call.request().toText(2)))
                        .doc("Granary 0.1.0", "O(N) where N is the number of changes in the queue",
                                "Waits until a source has all changes of this node.")
                        .flags(ADMIN, NOSCRIPT, NO_MULTI),
                Command.of("SOURCE HELP", "", (NodeCall call) -> HELP.write(call.request(), call.reply()))
                        .doc("Granary 0.1.0", "O(1)", "Returns helpful text about the different subcommands.")
                        .flags(LOADING, STALE),
                Command.of("SOURCE LIST", "", this::list)
                        .doc("Granary 0.1.0", "O(N) where N is the number of sources", "Returns the sources of this node.")
                        .flags(ADMIN, LOADING, STALE),
                Command.of("SOURCE PAUSE", "name", (NodeCall call) -> pause(call, true))
                        .doc("Granary 0.1.0", "O(1)", "Neither asks a source nor writes to it.")
                        .flags(ADMIN, LOADING, STALE),
                Command.of("SOURCE REFRESH", "key", this::refresh)
                        .doc("Granary 0.1.0", "O(1)", "Loads a key again from its source.")
                        .flags(ADMIN, READONLY, NOSCRIPT, NO_MULTI)
                        .keys(RO, ACCESS),
                Command.of("SOURCE RESUME", "name", (NodeCall call) -> pause(call, false))
                        .doc("Granary 0.1.0", "O(1)", "Ends the pause of a source.")
                        .flags(ADMIN, LOADING, STALE));
    }

    private void list(NodeCall call) {
        ReplyWriter reply = call.reply();
        reply.array(sources.all().size());
        for (KeySource source : sources.all()) {
            SourceDefinition definition = source.definition();
            Part[] figures = source.figures();
            reply.map(4 + figures.length);
            field(reply, "name", definition.name());
            field(reply, "pattern", definition.pattern().toString());
            field(reply, "type", definition.type().name().toLowerCase(Locale.ROOT));
            field(reply, "write", definition.writes().name().toLowerCase(Locale.ROOT));
            for (Part figure : figures) {
                reply.bulk(figure.key());
                reply.integer(Long.parseLong(figure.value()));
            }
        }
    }

    private static void field(ReplyWriter reply, String name, String value) {
        reply.bulk(name);
        reply.bulk(value.getBytes(StandardCharsets.UTF_8));
    }

    private void pause(NodeCall call, boolean on) {
        sources.named(call.request().toText(2)).paused(on);
        call.reply().ok();
    }

    /** The key was loaded before this runs. */
    private void refresh(NodeCall call) {
        sources.requireSource(call.request(), 2);
        call.reply().integer(call.inspect(2) == SlotStore.NONE ? 0 : 1);
    }
}
