package io.granary.tools.importing;

import io.granary.modules.timeseries.OpenBuckets;
import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.Rule;
import io.granary.modules.timeseries.storage.Sample;
import io.granary.modules.timeseries.storage.Series;
import io.granary.modules.timeseries.storage.SeriesEditor;
import io.granary.node.config.Latin1;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbValue;
import io.granary.resp.Frame;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.loader.LoadedKey;
import io.granary.tools.loader.Refusals;
import io.granary.tools.loader.SideState;
import io.granary.tools.loader.SideStateCheck;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the values of {@linkplain KeyGroup groups} with DUMP, pipelined. The payload of Redis lacks the rules of a series, so this class
 * puts them back, with their open buckets. One transaction reads all keys of a rule, so that no bucket closes in between. For one thread.
 */
final class ValueReader implements AutoCloseable {

    /** Gets what was read. The arguments are valid only during a call. */
    interface Receiver {

        default void payload(LoadedKey key, MemorySegment payload) throws IOException {}

        /** A series that has got its rules back. */
        default void series(LoadedKey key, RdbValue value) throws IOException {}

        /** A key of the group no longer exists. */
        default void incomplete(KeyGroup group) {}

        /** The state of a rule is unknown. Returns whether the group goes on without this rule. */
        boolean goesWithout(KeyGroup group, String reason);
    }

    private final Connection server;
    private final NativeBytes payload = new NativeBytes();
    /** The server holds the replies to up to two windows until they are read. */
    private final RequestWindow window = new RequestWindow();

    ValueReader(Connection server) {
        this.server = server;
    }

    /** Precedes the keys of another database. */
    void beginDatabase() {
        window.reset();
    }

    /** Reads the series whose open buckets depend on their samples, and reports the rules that cannot move. */
    void check(int database, List<Links> sources, SideStateCheck check) throws IOException {
        server.call("SELECT", database);
        beginDatabase();
        List<KeyGroup> groups = sources.stream()
                .filter(links -> links.rules().stream().anyMatch(rule -> OpenBuckets.needsSamples(rule.accumulator().aggregator())))
                .map(KeyGroup::of).toList();
        read(groups, (_, reason) -> {
            check.example(SideState.RULES, reason);
            return false;
        });
    }

    void read(List<KeyGroup> groups, Receiver receiver) throws IOException {
        int requested = 0;
        for (int i = 0; i < groups.size(); i++) {
            if (requested < groups.size() && requested <= i + window.keys()) {
                int end = Math.min(groups.size(), requested + window.keys());
                for (; requested < end; requested++) {
                    request(groups.get(requested));
                }
                server.flush();
            }
            KeyGroup group = groups.get(i);
            if (!group.rules().isEmpty()) {
                readLinked(group, receiver);
            } else if (readPayload(group.keys().getFirst())) {
                receiver.payload(group.keys().getFirst(), payload());
            } else {
                receiver.incomplete(group);
            }
        }
    }

    private void request(KeyGroup group) throws IOException {
        if (group.rules().isEmpty()) {
            server.queue("DUMP", group.keys().getFirst().name());
            return;
        }
        server.queue("MULTI");
        for (Rule rule : group.rules()) {
            server.queue("TS.GET", Latin1.bytes(rule.destination()), "LATEST");
        }
        for (LoadedKey key : group.keys()) {
            server.queue("DUMP", key.name());
        }
        server.queue("EXEC");
    }

    /** Returns false if the key does not exist. */
    private boolean readPayload(LoadedKey key) throws IOException {
        boolean exists = server.readString(payload);
        if (exists) {
            window.add(key.name().length + payload.length());
        }
        return exists;
    }

    private MemorySegment payload() {
        return payload.segment().asSlice(0, payload.length());
    }

    private void readLinked(KeyGroup group, Receiver receiver) throws IOException {
        for (Frame queued : server.answers(1 + group.rules().size() + group.keys().size())) {
            ErrorReply.check(queued);
        }
        String header = server.line();
        if (!header.equals("*" + (group.rules().size() + group.keys().size()))) {
            throw new ErrorReply(header.substring(1));
        }
        List<Frame> aggregates = server.answers(group.rules().size());
        LoadedKey source = group.keys().getFirst();
        boolean complete = readPayload(source);
        Links links = complete ? passSource(group, aggregates, receiver) : null;
        for (LoadedKey destination : group.keys().subList(1, group.keys().size())) {
            if (!readPayload(destination)) {
                complete = false;
            } else if (links != null) {
                boolean linked = links.ruleFor(destination.text()) != null;
                try (RdbValue value = series(destination)) {
                    SeriesEditor.of(value.bytes()).links(linked ? new Links(destination.text(), source.text(), List.of()) : Links.NONE);
                    receiver.series(destination, value);
                }
            }
        }
        if (!complete) {
            receiver.incomplete(group);
        }
    }

    /** Returns the links of the source, or null if the group cannot move. */
    private @Nullable Links passSource(KeyGroup group, List<Frame> aggregates, Receiver receiver) throws IOException {
        LoadedKey source = group.keys().getFirst();
        try (RdbValue value = series(source)) {
            SeriesEditor series = SeriesEditor.of(value.bytes());
            Links saved = series.links();
            List<Rule> rules = new ArrayList<>();
            for (int i = 0; i < aggregates.size(); i++) {
                Rule listed = group.rules().get(i);
                // the payload of Granary has its rules
                Rule rule = saved.ruleFor(listed.destination());
                rule = rule == null ? rebuild(listed, series, aggregates.get(i)) : rule;
                if (rule != null) {
                    rules.add(rule);
                } else if (!receiver.goesWithout(group, unknownState(source, listed))) {
                    return null;
                }
            }
            Links links = new Links(source.text(), null, rules);
            series.links(links);
            receiver.series(source, value);
            return links;
        }
    }

    /** @param aggregate the reply to TS.GET with LATEST, which older servers refuse */
    private static @Nullable Rule rebuild(Rule rule, Series source, Frame aggregate) {
        if (aggregate.isError()) {
            return OpenBuckets.rebuild(rule, source);
        }
        List<Frame> sample = aggregate.items();
        return OpenBuckets.rebuild(rule, source,
                sample.isEmpty() ? null : new Sample(Long.parseLong(sample.getFirst().text()), number(sample.getLast().text())));
    }

    private static double number(String text) {
        return text.equalsIgnoreCase("nan") || text.equalsIgnoreCase("-nan") ? Double.NaN
                : Double.parseDouble(text.replaceFirst("(?i)inf(inity)?", "Infinity"));
    }

    private static String unknownState(LoadedKey source, Rule rule) {
        return "DUMP lacks the open bucket of the rule " + Refusals.shown(source.name()) + " -> "
                + Refusals.shown(Latin1.bytes(rule.destination())) + ", and samples of this bucket have expired or are older than the "
                + "rule. Repeat the command when the next bucket has begun, or use granary follow or an RDB file";
    }

    private RdbValue series(LoadedKey key) throws IOException {
        RdbValue value;
        try {
            value = DumpPayload.readInParts(payload());
        } catch (RdbException unreadable) {
            throw new IOException(Refusals.text(key.name(), unreadable.reason()), unreadable);
        }
        if (value.type() != ValueType.TIME_SERIES) {
            value.close();
            throw new IOException(Refusals.text(key.name(), "a client has just replaced this series; the same command continues"));
        }
        return value;
    }

    @Override
    public void close() {
        payload.close();
    }
}
