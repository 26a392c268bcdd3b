package io.granary.slots.stream;

import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.STALE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;

import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.HelpText;
import io.granary.slots.command.SlotCall;
import java.util.List;
import java.util.LongSummaryStatistics;

/** XINFO: information about a stream, its groups and their consumers. */
public final class StreamInfoCommands {

    private static final int KEY = 2;
    private static final int GROUP = 3;
    private static final int OPTIONS = 3;

    /** The maximum number of entries in each list of XINFO STREAM FULL without COUNT. */
    private static final long DEFAULT_COUNT = 10;

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.STREAM,
        Command.<SlotCall>container("XINFO")
                .doc("5.0.0", "Depends on subcommand.", "A container for stream introspection commands."),
        Command.of("XINFO CONSUMERS", "key group", StreamInfoCommands::consumers)
                .doc("5.0.0", "O(1)", "Returns a list of the consumers in a consumer group.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .tips("nondeterministic_output")
                .history("7.2.0", "Added the `inactive` field, and changed the meaning of `idle`."),
        Command.of("XINFO GROUPS", "key", StreamInfoCommands::groups)
                .doc("5.0.0", "O(1)", "Returns a list of the consumer groups of a stream.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .history("7.0.0", "Added the `entries-read` and `lag` fields"),
        Command.of("XINFO HELP", "", StreamInfoCommands::help)
                .doc("5.0.0", "O(1)", "Returns helpful text about the different subcommands.")
                .flags(LOADING, STALE),
        Command.of("XINFO STREAM", "key [FULL [COUNT count]]", StreamInfoCommands::stream)
                .doc("5.0.0", "O(1)", "Returns information about a stream.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .history("6.0.0", "Added the `FULL` modifier.")
                .history("7.0.0", "Added the `max-deleted-entry-id`, `entries-added`, `recorded-first-entry-id`, `entries-read` "
                        + "and `lag` fields")
                .history("7.2.0", "Added the `active-time` field, and changed the meaning of `seen-time`."));

    private static final HelpText HELP = new HelpText(
            "CONSUMERS <key> <groupname>",
            "    Show consumers of <groupname>.",
            "GROUPS <key>",
            "    Show the stream consumer groups.",
            "STREAM <key> [FULL [COUNT <count>]",
            "    Show information about the stream.");

    private StreamInfoCommands() {}

    private static void help(SlotCall call) {
        HELP.write(call.request(), call.reply());
    }

    private static StreamValue toRead(SlotCall call) {
        StreamValue stream = StreamValue.toRead(call, KEY);
        if (stream == null) {
            throw Errors.NO_SUCH_KEY;
        }
        return stream;
    }

    // -- CONSUMERS, GROUPS

    private static void consumers(SlotCall call) {
        ConsumerGroup group = GroupArguments.require(call, toRead(call), KEY, GROUP);
        ReplyWriter reply = call.reply();
        List<ConsumerGroup.Listed> consumers = group.consumers();
        reply.array(consumers.size());
        for (ConsumerGroup.Listed listed : consumers) {
            Consumer consumer = listed.consumer();
            reply.map(4);
            reply.bulk("name");
            StreamReply.name(call, listed.name());
            number(reply, "pending", listed.pendingCount());
            number(reply, "idle", Math.max(0, call.nowMs() - consumer.seenMs()));
            number(reply, "inactive",
                    consumer.activeMs() == Consumer.NEVER ? Consumer.NEVER : call.nowMs() - consumer.activeMs());
        }
    }

    private static void number(ReplyWriter reply, String name, long value) {
        reply.bulk(name);
        reply.integer(value);
    }

    private static void id(SlotCall call, String name, StreamId id) {
        call.reply().bulk(name);
        StreamReply.id(call, id);
    }

    private static void groups(SlotCall call) {
        StreamValue stream = toRead(call);
        ReadProgress progress = new ReadProgress(stream);
        List<ConsumerGroup> groups = stream.consumerGroups().all();
        call.reply().array(groups.size());
        for (ConsumerGroup group : groups) {
            call.reply().map(6);
            call.reply().bulk("name");
            StreamReply.name(call, group.name());
            number(call.reply(), "consumers", group.consumerCount());
            number(call.reply(), "pending", group.pendingCount());
            id(call, "last-delivered-id", group.lastId());
            progress(call, progress, group);
        }
    }

    /** Replies how many entries a group has read, and how many it has not read yet. */
    private static void progress(SlotCall call, ReadProgress progress, ConsumerGroup group) {
        ReplyWriter reply = call.reply();
        reply.bulk("entries-read");
        if (group.entriesRead() == ConsumerGroup.UNKNOWN) {
            reply.nullBulk();
        } else {
            reply.integer(group.entriesRead());
        }
        reply.bulk("lag");
        progress.replyLag(call, group);
    }

    // -- STREAM

    private static void stream(SlotCall call) {
        StreamValue stream = toRead(call);
        boolean full = call.argc() > OPTIONS;
        if ((full && ((call.argc() != OPTIONS + 1 && call.argc() != OPTIONS + 3) || !call.is(OPTIONS, "FULL")))
                || (call.argc() == OPTIONS + 3 && !call.is(OPTIONS + 1, "COUNT"))) {
            throw Errors.subcommandSyntax(call.request());
        }
        long given = call.argc() == OPTIONS + 3 ? call.integerArg(OPTIONS + 2) : DEFAULT_COUNT;
        long count = given < 0 ? DEFAULT_COUNT : given;
        ReplyWriter reply = call.reply();
        IdempotentIds idempotentIds = new IdempotentIds(stream);
        boolean idempotent = showsNewerFields(call, idempotentIds.arePresent());
        reply.map((full ? 9 : 10) + (idempotent ? 6 : 0));
        number(reply, "length", stream.length());
        long nodes = stream.length() == 0 ? 0 : stream.tree().head().leaves();
        number(reply, "radix-tree-keys", nodes);
        number(reply, "radix-tree-nodes", nodes + 1);
        id(call, "last-generated-id", stream.lastId());
        id(call, "max-deleted-entry-id", stream.maxDeletedId());
        number(reply, "entries-added", stream.entriesAdded());
        id(call, "recorded-first-entry-id", stream.firstId());
        if (idempotent) {
            producers(call, idempotentIds);
        }
        if (full) {
            reply.bulk("entries");
            StreamReply.entries(call, stream.entries(StreamId.MIN, StreamId.MAX, false), count);
            fullGroups(call, stream, count);
        } else {
            number(reply, "groups", stream.consumerGroups().count());
            reply.bulk("first-entry");
            entry(call, stream.entries(StreamId.MIN, StreamId.MAX, false));
            reply.bulk("last-entry");
            entry(call, stream.entries(StreamId.MIN, StreamId.MAX, true));
        }
    }

    /** Clients for Redis 7.4 may reject an unknown field, or read the fields by position. They use neither IDMP nor XNACK. */
    private static boolean showsNewerFields(SlotCall call, boolean used) {
        return used || call.settings().limits().allStreamFields();
    }

    private static void producers(SlotCall call, IdempotentIds ids) {
        LongSummaryStatistics tracked = ids.producers().stream().mapToLong(each -> ids.countValid(each.number(), call.nowMs()))
                .filter(count -> count > 0).summaryStatistics();
        ReplyWriter reply = call.reply();
        number(reply, "idmp-duration", ids.seconds());
        number(reply, "idmp-maxsize", ids.maximum());
        number(reply, "pids-tracked", tracked.getCount());
        number(reply, "iids-tracked", tracked.getSum());
        number(reply, "iids-added", ids.added());
        number(reply, "iids-duplicates", ids.duplicates());
    }

    private static void entry(SlotCall call, EntryCursor entries) {
        if (entries.next()) {
            StreamReply.entry(call, entries);
        } else {
            call.reply().nullBulk();
        }
    }

    private static void fullGroups(SlotCall call, StreamValue stream, long count) {
        ReadProgress progress = new ReadProgress(stream);
        List<ConsumerGroup> groups = stream.consumerGroups().all();
        ReplyWriter reply = call.reply();
        reply.bulk("groups");
        reply.array(groups.size());
        for (ConsumerGroup group : groups) {
            long released = group.releasedCount();
            boolean showsReleased = showsNewerFields(call, released > 0);
            reply.map(showsReleased ? 8 : 7);
            reply.bulk("name");
            StreamReply.name(call, group.name());
            id(call, "last-delivered-id", group.lastId());
            progress(call, progress, group);
            number(reply, "pel-count", group.pendingCount());
            if (showsReleased) {
                number(reply, "nacked-count", released);
            }
            pending(call, group, group.number(), count);
            List<ConsumerGroup.Listed> consumers = group.consumers();
            reply.bulk("consumers");
            reply.array(consumers.size());
            for (ConsumerGroup.Listed listed : consumers) {
                Consumer consumer = listed.consumer();
                reply.map(5);
                reply.bulk("name");
                StreamReply.name(call, listed.name());
                number(reply, "seen-time", consumer.seenMs());
                number(reply, "active-time", consumer.activeMs());
                number(reply, "pel-count", listed.pendingCount());
                pending(call, group, consumer.number(), count);
            }
        }
    }

    /** Replies the pending entries of one consumer, or those of a group with their consumers. */
    private static void pending(SlotCall call, ConsumerGroup group, int owner, long count) {
        ReplyWriter reply = call.reply();
        reply.bulk("pending");
        boolean ofGroup = owner == group.number();
        PendingEntries pending = group.pending();
        long mark = reply.buffer().mark();
        long replied = 0;
        boolean more = pending.seek(group.number(), owner, 0, 0);
        while (more) {
            reply.array(ofGroup ? 4 : 3);
            StreamReply.id(call, pending.ms(), pending.sequence());
            Consumer consumer = ofGroup ? group.consumer(pending.consumer()) : null;
            if (consumer != null) {
                StreamReply.name(call, consumer.name());
            }
            reply.integer(consumer != null && consumer.isReleaseList() ? 0 : pending.deliveredMs());
            reply.integer(pending.deliveries());
            replied++;
            more = replied != count && pending.next();
        }
        reply.arrayBefore(mark, replied);
    }
}
