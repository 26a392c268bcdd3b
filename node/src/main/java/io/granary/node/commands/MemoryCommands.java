package io.granary.node.commands;

import static io.granary.node.client.ReplyFields.field;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.STALE;
import static io.granary.slots.command.CommandFlag.WHOLE_KEYSPACE;

import io.granary.node.condition.GroupFigures;
import io.granary.node.condition.GroupGuard;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.info.MemoryFigures;
import io.granary.node.info.StatisticsReader;
import io.granary.node.scripting.ScriptFigures;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.HelpText;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.Reach;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** MEMORY: what keys and the node take. */
public final class MemoryCommands {

    private static final HelpText HELP = new HelpText(
            "DOCTOR",
            "    Return memory problems reports.",
            "MALLOC-STATS",
            "    Return internal statistics report from the memory allocator.",
            "PURGE",
            "    Attempt to purge dirty pages for reclamation by the allocator.",
            "STATS",
            "    Return information about the memory usage of the server.",
            "USAGE <key> [SAMPLES <count>]",
            "    Return memory in bytes used by <key> and its value. Nested values are",
            "    sampled up to <count> times (default: 5, 0 means sample all).");

    private final Keyspace keyspace;
    private final Supplier<MemoryFigures> figures;
    private final ScriptFigures scripts;
    private final GroupGuard groups;

    public MemoryCommands(Keyspace keyspace, Supplier<MemoryFigures> figures, ScriptFigures scripts, GroupGuard groups) {
        this.groups = groups;
        this.keyspace = keyspace;
        this.figures = figures;
        this.scripts = scripts;
    }

    public List<Command<NodeCall>> table() {
        return Command.family(Group.SERVER,
                Command.<NodeCall>container("MEMORY")
                        .doc("4.0.0", "Depends on subcommand.", "A container for memory diagnostics commands."),
                Command.of("MEMORY DOCTOR", "", this::doctor)
                        .reach(Reach.REQUEST)
                        .doc("4.0.0", "O(1)", "Outputs a memory problems report.")
                        .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special"),
                Command.of("MEMORY GROUPS", "", this::groups)
                        .reach(Reach.FILTERED)
                        .doc("Granary 0.1.0", "O(N) where N is the number of memory groups",
                                "Returns the limits and the usage of all memory groups.")
                        .flags(LOADING, STALE)
                        .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special"),
                Command.of("MEMORY HELP", "", (NodeCall call) -> HELP.write(call.request(), call.reply()))
                        .doc("4.0.0", "O(1)", "Returns helpful text about the different subcommands.")
                        .flags(LOADING, STALE),
                Command.of("MEMORY MALLOC-STATS", "", this::mallocStats)
                        .reach(Reach.REQUEST)
                        .doc("4.0.0", "Depends on how much memory is allocated, could be slow",
                                "Returns the allocator statistics.")
                        .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special"),
                Command.of("MEMORY PURGE", "", this::purge)
                        .reach(Reach.SHARED)
                        .doc("4.0.0", "Depends on how much memory is allocated, could be slow",
                                "Asks the allocator to release memory.")
                        .flags(WHOLE_KEYSPACE)
                        .tips("request_policy:all_shards", "response_policy:all_succeeded"),
                Command.of("MEMORY STATS", "", this::stats)
                        .reach(Reach.FILTERED)
                        .doc("4.0.0", "O(1)", "Returns details about memory usage.")
                        .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special"),
                Command.of("MEMORY USAGE", "key [SAMPLES count]", MemoryCommands::usage)
                        .doc("4.0.0", "O(N) where N is the number of samples.", "Estimates the memory usage of a key.")
                        .flags(READONLY)
                        .keys(KeyFlag.RO));
    }

    private static void usage(NodeCall call) {
        for (int i = 3; i < call.argc(); i += 2) {
            if (!call.is(i, "SAMPLES") || i + 1 == call.argc() || call.integerArg(i + 1) < 0) {
                throw Errors.SYNTAX;
            }
        }
        long record = call.inspect(2);
        if (record == SlotStore.NONE) {
            call.reply().nullBulk();
        } else {
            call.reply().integer(call.store().memoryUsage(record));
        }
    }

    /** Frees the memory that is left to free, also that of deleted keys that could come back, and starts a compaction. */
    private void purge(NodeCall call) {
        // a replica that gets this from its primary goes on at once
        while (!call.caller().trusted() && keyspace.reclaim()) {
            // each turn frees a bounded part
        }
        // there may be millions of them, so they are freed in the background
        keyspace.flushed().giveUp(call.nowMs());
        keyspace.compaction().request();
        call.reply().ok();
    }

    private void groups(NodeCall call) {
        List<GroupFigures> figures = groups.figures(StatisticsReader.of(call)::seesGroup);
        ReplyWriter reply = call.reply();
        reply.array(figures.size());
        for (GroupFigures group : figures) {
            reply.map(9);
            field(reply, "name", group.name());
            field(reply, "keys", group.keys());
            field(reply, "bytes", group.bytes());
            field(reply, "limit", group.limitBytes());
            field(reply, "reserve", group.reserveBytes());
            field(reply, "scope", group.scope());
            field(reply, "policy", group.policy().text());
            field(reply, "evicted", group.evicted());
            field(reply, "refused", group.refused());
        }
    }

    private void mallocStats(NodeCall call) {
        MemoryFigures.Snapshot now = figures.get().now();
        String text = "data: " + now.data() + " bytes in records and tables, " + now.tables().bytes() + " of them in tables\n"
                + "pages: " + now.committed() + " bytes\n"
                + "resident: " + now.resident() + " bytes, the Java virtual machine included\n";
        call.reply().verbatim("txt", text.getBytes(StandardCharsets.ISO_8859_1));
    }

    private void doctor(NodeCall call) {
        call.reply().verbatim("txt", MemoryDoctor.report(figures.get().now()).getBytes(StandardCharsets.ISO_8859_1));
    }

    private void stats(NodeCall call) {
        MemoryFigures.Snapshot now = figures.get().now();
        List<Integer> databases = new ArrayList<>();
        StatisticsReader reader = StatisticsReader.of(call);
        long keys = 0;
        for (int db : keyspace.numbers().atServer(call.session().database()).toArray()) {
            if (keyspace.size(db) > 0 && reader.seesDatabase(keyspace.numbers().forClients(db))) {
                databases.add(db);
                keys += keyspace.sizeForClients(db);
            }
        }
        ReplyWriter reply = call.reply();
        reply.map(33 + databases.size());
        field(reply, "peak.allocated", now.peak());
        field(reply, "total.allocated", now.used());
        field(reply, "startup.allocated", now.startup());
        field(reply, "replication.backlog", now.backlog());
        field(reply, "clients.slaves", now.replicas());
        field(reply, "clients.normal", now.clients());
        field(reply, "cluster.links", 0);
        field(reply, "aof.buffer", 0);
        field(reply, "flushed.keys", now.flushed());
        field(reply, "snapshot.values", now.snapshot());
        field(reply, "lua.caches", scripts.scriptBytes());
        field(reply, "functions.caches", scripts.libraryBytes());
        for (int db : databases) {
            reply.bulk("db." + keyspace.numbers().forClients(db));
            reply.map(2);
            field(reply, "overhead.hashtable.main", keyspace.tables(db).bytes());
            field(reply, "overhead.hashtable.expires", 0);
        }
        field(reply, "overhead.db.hashtable.lut", now.tables().bytes());
        field(reply, "overhead.db.hashtable.rehashing", now.tables().movingBytes());
        field(reply, "overhead.total", now.overhead());
        field(reply, "db.dict.rehashing.count", now.tables().moving());
        field(reply, "keys.count", keys);
        field(reply, "keys.bytes-per-key", keys == 0 ? 0 : now.data() / keys);
        field(reply, "dataset.bytes", now.dataset());
        ratio(reply, "dataset.percentage", 100.0 * now.dataset() / Math.max(1, now.used() - now.startup()));
        ratio(reply, "peak.percentage", 100.0 * now.used() / Math.max(1, now.peak()));
        allocatorStats(reply, now);
    }

    private static void allocatorStats(ReplyWriter reply, MemoryFigures.Snapshot now) {
        field(reply, "allocator.allocated", now.allocated());
        field(reply, "allocator.active", now.committed());
        field(reply, "allocator.resident", now.pages());
        field(reply, "allocator.muzzy", 0);
        ratio(reply, "allocator-fragmentation.ratio", now.fragmentation());
        field(reply, "allocator-fragmentation.bytes", now.gaps());
        ratio(reply, "allocator-rss.ratio", now.retention());
        field(reply, "allocator-rss.bytes", now.retained());
        ratio(reply, "rss-overhead.ratio", (double) now.resident() / Math.max(1, now.pages()));
        field(reply, "rss-overhead.bytes", now.resident() - now.pages());
        ratio(reply, "fragmentation", (double) now.resident() / Math.max(1, now.used()));
        field(reply, "fragmentation.bytes", now.resident() - now.used());
    }

    private static void ratio(ReplyWriter reply, String name, double value) {
        reply.bulk(name);
        reply.dbl(value);
    }
}
