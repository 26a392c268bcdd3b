package io.granary.tools.loader;

import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.SeriesEditor;
import io.granary.node.commands.StagedRestore;
import io.granary.node.config.Latin1;
import io.granary.persistence.rdb.CrossSlotRules;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbValue;
import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.slots.keyspace.CollectionLimit;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.cluster.NodeReport;
import java.io.IOException;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Collects the side state of a source that a cluster cannot take, and stops a command before its first change. The source is a server
 * ({@link ServerSideState}) or a file. For one thread.
 */
public final class SideStateCheck {

    /** An attribute at a node. */
    private record Probe(Address node, SideState attribute) {}

    private final TargetNodes nodes;
    private final Set<SideState> leftOut;
    private final boolean copiedByNodes;
    private final Map<SideState, Set<String>> findings = new EnumMap<>(SideState.class);
    private final Set<String> warnings = new LinkedHashSet<>();
    private final CrossSlotRules crossing = new CrossSlotRules();
    /** The error of each node for each attribute; empty if the node takes it. */
    private final Map<Probe, String> probes = new HashMap<>();
    /** The nodes that were asked for a compaction rule. */
    private final Set<Address> askedForRules = new HashSet<>();
    private @Nullable ModuleSettings settings;

    /** @param leftOut what the operator gives up where it cannot move */
    public SideStateCheck(TargetNodes nodes, Set<SideState> leftOut) {
        this(nodes, leftOut, false);
    }

    /** @param copiedByNodes whether the nodes take the keys from the replication stream of the source, and not from this command */
    public SideStateCheck(TargetNodes nodes, Set<SideState> leftOut, boolean copiedByNodes) {
        this.nodes = nodes;
        this.leftOut = leftOut;
        this.copiedByNodes = copiedByNodes;
    }

    boolean isCopiedByNodes() {
        return copiedByNodes;
    }

    TargetNodes nodes() {
        return nodes;
    }

    /** Notes something that cannot move, and what the operator can do about it. */
    public void found(SideState state, String text) {
        findings.computeIfAbsent(state, _ -> new LinkedHashSet<>()).add(text);
    }

    /** As {@link #found}, unless there is an example of this kind already. */
    public void example(SideState state, String text) {
        if (!findings.containsKey(state)) {
            found(state, text);
        }
    }

    /** Whether some state of a kind cannot move. */
    public boolean hasFound(SideState state) {
        return findings.containsKey(state);
    }

    /** Notes something that cannot be checked. */
    public void warn(String text) {
        warnings.add(text);
    }

    /** Checks the rules of a series. */
    public void links(TargetDatabase database, Links links) {
        if (database.isSharded()) {
            crossing.add(database.index(), links);
        }
        if (links.rules().isEmpty()) {
            return;
        }
        byte[] key = Latin1.bytes(links.key());
        NodeReport owner = nodes.owner(database, key);
        if (!owner.isGranary()) {
            example(SideState.RULES, "RESTORE drops compaction rules at " + owner.address() + ", such as that of '" + Refusals.shown(key)
                    + "'. Start that server from an RDB file instead");
        } else if (links.source() != null) {
            example(SideState.RULES, "Granary does not chain compaction rules, and '" + Refusals.shown(key)
                    + "' is both a destination and a source");
        }
    }

    /** Checks that the rules of a series can be read back after its arrival. */
    public void verifiable(TargetDatabase database, String key) throws IOException {
        Address owner = nodes.owner(database, Latin1.bytes(key)).address();
        if (askedForRules.add(owner)) {
            try {
                SeriesLinks.read(nodes.connection(new TargetDatabase(database.standaloneServer(), 0), Latin1.bytes(key))::callAll,
                        List.of(key));
            } catch (ErrorReply refused) {
                example(SideState.RULES, "compaction rules cannot be verified, because " + owner + " refuses TS.INFO: "
                        + refused.getMessage());
            }
        }
    }

    /** Whether the cluster has a series that refers to a source. TS.INFO omits this reference while the source is missing. */
    public boolean hasDestination(TargetDatabase database, String source, String destination) throws IOException {
        if (database.slotOf(Latin1.bytes(source)) != database.slotOf(Latin1.bytes(destination))) {
            return false;
        }
        try (NativeBytes payload = new NativeBytes()) {
            Connection owner = nodes.connection(database, Latin1.bytes(destination));
            owner.send("DUMP", Latin1.bytes(destination));
            if (!owner.readString(payload)) {
                return false;
            }
            try (RdbValue value = DumpPayload.readInParts(payload.segment().asSlice(0, payload.length()))) {
                return value.type() == ValueType.TIME_SERIES && source.equals(SeriesEditor.of(value.bytes()).links().source());
            }
        } catch (ErrorReply | NoDatabaseException | RdbException _) {
            return false;
        }
    }

    /** The module settings of the cluster. */
    ModuleSettings settings() throws IOException {
        if (settings == null) {
            settings = new ModuleSettings(nodes);
        }
        return settings;
    }

    /** Checks the attributes of a key. */
    public void attributes(TargetDatabase database, LoadedKey key) throws IOException {
        for (SideState attribute : key.attributes().keySet()) {
            String refusal = refusal(database, key.name(), attribute);
            if (!refusal.isEmpty()) {
                example(attribute, "keys such as '" + Refusals.shown(key.name()) + "' would lose their " + attribute + " at "
                        + nodes.owner(database, key.name()).address() + ": " + refusal.replaceFirst(", with args .*", ""));
            }
        }
    }

    /** Tries an attribute with a name that the owner of a key does not have. Returns the error, or an empty text. */
    String refusal(TargetDatabase database, byte[] key, SideState attribute) throws IOException {
        if (copiedByNodes && nodes.survey().answering().stream().anyMatch(NodeReport::runsPreviousRelease)) {
            return "nodes of release 0.7 do not copy it. Upgrade all nodes first";
        }
        Probe probe = new Probe(nodes.owner(database, key).address(), attribute);
        String refusal = probes.get(probe);
        if (refusal == null) {
            LoadedKey absent = new LoadedKey(StagedRestore.temporaryKey(key, "probe"));
            absent.bless();
            absent.limit(new CollectionLimit(false, Long.MAX_VALUE));
            Object[] command = Objects.requireNonNull(absent.attributes().get(attribute));
            Frame reply = nodes.connection(new TargetDatabase(database.standaloneServer(), 0), key)
                    .callAll(List.<Object[]>of(command)).getFirst();
            // other errors, such as those of a failover, may pass; the loader checks each key again
            boolean lasting = reply instanceof ErrorFrame error && (error.code().equals("ERR") || error.code().equals("NOPERM"))
                    && !ErrorText.NO_SUCH_KEY.isIn(error.message());
            refusal = lasting ? reply.text() : "";
            probes.put(probe, refusal);
        }
        return refusal;
    }

    /** The search indexes of the cluster, or of a standalone server; null if it has no search. */
    public @Nullable List<String> indexes(int standaloneServer) throws IOException {
        try {
            return nodes.connection(new TargetDatabase(standaloneServer, 0)).call("FT._LIST").items().stream().map(Frame::text).toList();
        } catch (ErrorReply _) {
            return null;
        }
    }

    /**
     * Requires that everything can move, or was left out.
     *
     * @param warning gets what is left out, and what cannot be checked
     */
    public void require(Consumer<String> warning) throws IOException {
        String rules = crossing.finding();
        if (rules != null) {
            found(SideState.RULES, rules);
        }
        warnings.forEach(warning);
        List<SideState> blocking = findings.keySet().stream().filter(kind -> !leftOut.contains(kind)).toList();
        if (!blocking.isEmpty()) {
            throw new IOException("the keys would lose some of their state; no key was changed. To accept that, add --leave-out "
                    + blocking.stream().map(SideState::text).collect(Collectors.joining(",")) + "\n"
                    + findings.entrySet().stream().filter(kind -> blocking.contains(kind.getKey()))
                            .flatMap(kind -> kind.getValue().stream()).collect(Collectors.joining("\n")));
        }
        findings.values().forEach(texts -> texts.forEach(text -> warning.accept("left out: " + text)));
    }
}
