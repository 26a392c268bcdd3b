package io.granary.node.pubsub;

import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.PUBSUB;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.node.acl.PushedKeys;
import io.granary.node.dispatch.NodeCall;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Glob;
import io.granary.slots.command.Group;
import io.granary.slots.command.HelpText;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.Reach;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Predicate;

/** PUBSUB: which channels and patterns have subscribers on this node. */
public final class PubSubReports {

    private static final HelpText HELP = new HelpText(
            "CHANNELS [<pattern>]",
            "    Return the currently active channels matching a <pattern> (default: '*').",
            "NUMPAT",
            "    Return number of subscriptions to patterns.",
            "NUMSUB [<channel> ...]",
            "    Return the number of subscribers for the specified channels, excluding",
            "    pattern subscriptions(default: no channels).",
            "SHARDCHANNELS [<pattern>]",
            "    Return the currently active shard level channels matching a <pattern> (default: '*').",
            "SHARDNUMSUB [<shardchannel> ...]",
            "    Return the number of subscribers for the specified shard level channel(s)");

    private final ServedChannels channels;

    public PubSubReports(ServedChannels channels) {
        this.channels = channels;
    }

    public List<Command<NodeCall>> table() {
        return Command.family(Group.PUBSUB,
                Command.<NodeCall>container("PUBSUB")
                        .doc("2.8.0", "Depends on subcommand.", "A container for reports on subscriptions."),
                Command.of("PUBSUB HELP", "", (NodeCall call) -> HELP.write(call.request(), call.reply()))
                        .doc("6.2.0", "O(1)", "Returns helpful text about the different subcommands.")
                        .flags(LOADING, STALE),
                Command.of("PUBSUB CHANNELS", "[pattern]", (NodeCall call) -> names(call, TopicKind.CHANNEL))
                        .reach(Reach.FILTERED)
                        .doc("2.8.0", "O(N) where N is the number of channels with subscribers",
                                "Lists the channels that have subscribers.")
                        .arity(-2).flags(PUBSUB, LOADING, STALE),
                Command.of("PUBSUB NUMPAT", "", this::patterns)
                        .reach(Reach.FILTERED)
                        .doc("2.8.0", "O(1)", "Counts the different patterns that have subscribers.")
                        .flags(PUBSUB, LOADING, STALE),
                Command.of("PUBSUB NUMSUB", "[channel [channel ...]]", (NodeCall call) -> counts(call, TopicKind.CHANNEL))
                        .reach(Reach.FILTERED)
                        .doc("2.8.0", "O(N) where N is the number of requested channels",
                                "Counts the subscribers of channels.")
                        .flags(PUBSUB, LOADING, STALE),
                Command.of("PUBSUB SHARDCHANNELS", "[pattern]", (NodeCall call) -> names(call, TopicKind.SHARD_CHANNEL))
                        .reach(Reach.FILTERED)
                        .doc("7.0.0", "O(N) where N is the number of shard channels with subscribers",
                                "Lists the shard channels that have subscribers.")
                        .arity(-2).flags(PUBSUB, LOADING, STALE),
                Command.of("PUBSUB SHARDNUMSUB", "[shardchannel [shardchannel ...]]",
                                (NodeCall call) -> counts(call, TopicKind.SHARD_CHANNEL))
                        .reach(Reach.FILTERED)
                        .doc("7.0.0", "O(N) where N is the number of requested shard channels",
                                "Counts the subscribers of shard channels.")
                        .flags(PUBSUB, LOADING, STALE));
    }

    private void patterns(NodeCall call) {
        PubSub pubsub = channels.of(call.session());
        NameFilter usable = call.usableChannels();
        // A user may only subscribe to the very patterns of its rules.
        call.reply().integer(usable.isAll() ? pubsub.count(TopicKind.PATTERN) : usable.patterns().stream().distinct()
                .filter(pattern -> pubsub.subscribers(pubsub.topic(TopicKind.PATTERN, pattern.getBytes(StandardCharsets.ISO_8859_1))) > 0)
                .count());
    }

    /** The channels that the caller may learn of. The name of a channel for keyspace notifications can contain a key. */
    private static Predicate<byte[]> visible(NodeCall call) {
        NameFilter usable = call.usableChannels();
        PushedKeys readable = call.session().pushedKeys();
        return name -> usable.matches(name) && !NotifiedKey.isHiddenChannel(name, readable);
    }

    private void names(NodeCall call, TopicKind kind) {
        if (call.argc() > 3) {
            throw Errors.subcommandSyntax(call.request());
        }
        Glob pattern = call.argc() == 3 ? new Glob(call.request().toBytes(2), false) : null;
        Predicate<byte[]> wanted = visible(call).and(name -> pattern == null || pattern.matches(name, name.length));
        long mark = call.reply().buffer().mark();
        call.reply().arrayBefore(mark, channels.of(call.session()).forEachName(kind, wanted, call.reply()::bulk));
    }

    private void counts(NodeCall call, TopicKind kind) {
        PubSub pubsub = channels.of(call.session());
        Predicate<byte[]> visible = visible(call);
        call.reply().array(2L * (call.argc() - 2));
        for (int i = 2; i < call.argc(); i++) {
            byte[] name = call.request().toBytes(i);
            call.reply().bulk(name);
            call.reply().integer(visible.test(name) ? pubsub.subscribers(pubsub.topic(kind, name)) : 0);
        }
    }
}
