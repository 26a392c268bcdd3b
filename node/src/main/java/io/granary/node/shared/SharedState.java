package io.granary.node.shared;

import io.granary.node.config.ConfigLine;
import io.granary.node.log.NodeLog;
import io.granary.node.shared.SharedFile.Content;
import io.granary.node.system.Clock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The document that a node has now, in memory and in its file. Any thread may use it. A thread that holds the locks of slots may change
 * the document, but must not {@link #store} it, except for CLUSTER RESET, which waits for the disk anyway.
 *
 * <p>The phase says what the document counts for when nodes meet:
 * <ul>
 * <li>{@link Alone} becomes {@link Meeting} when the node knows another one, or {@link Member} if it brings slots and the document of a
 *     cluster ({@link #knowsOthers});
 * <li>{@link Meeting} becomes {@link Member} when the nodes agree that their document is that of a cluster ({@link #agreed}), or when the
 *     node gets such a document ({@link #merge});
 * <li>both become {@link Alone} when the node knows no other one any more.
 * </ul>
 */
final class SharedState {

    private final SharedFile file;
    private final Clock clock;
    private final RandomGenerator random;
    private final NodeLog log;
    private volatile Content current;
    /** Guarded by this object. */
    private Phase phase;
    private volatile boolean isNew;
    /** What the file contains. Changed under the monitor of {@link #file}. */
    private volatile Content stored;
    /** What {@link SharedFile#changes} contains. Guarded by {@link #file}. */
    private SharedDocument storedChanges;

    private sealed interface Phase {

        /** What the node had when it met others, until they agree. */
        default SharedDocument brought() {
            return SharedDocument.EMPTY;
        }
    }

    /** The node knows no other one. */
    private record Alone() implements Phase {}

    /**
     * The node knows others, and they have no document of a cluster yet.
     *
     * @param since changes that clients have made since the nodes met. They count, whatever the other nodes have
     * @param common what all nodes had when they agreed last; null if this node has brought other entries
     */
    private record Meeting(SharedDocument brought, SharedDocument since, @Nullable SharedDocument common) implements Phase {}

    /**
     * The node has the document of a cluster.
     *
     * @param leftBehind what the node had before it got this document
     */
    private record Member(SharedDocument brought, SharedDocument leftBehind) implements Phase {}

    /**
     * Creates the state of a node that starts.
     *
     * @param changes those that clients made before, while the nodes formed their cluster
     */
    SharedState(SharedFile file, Content stored, SharedDocument changes, Clock clock, RandomGenerator random, NodeLog log) {
        this.file = file;
        this.stored = stored;
        this.current = stored;
        this.clock = clock;
        this.random = random;
        this.log = log;
        storedChanges = changes;
        Phase begun = phase(stored, SharedDocument.EMPTY, null);
        phase = begun instanceof Meeting met ? new Meeting(met.brought, changes, met.common) : begun;
    }

    private static Phase phase(Content content, SharedDocument brought, @Nullable SharedDocument common) {
        return content.alone() ? new Alone() : content.document().isOfCluster()
                ? new Member(brought, SharedDocument.EMPTY) : new Meeting(brought, SharedDocument.EMPTY, common);
    }

    SharedDocument document() {
        return current.document();
    }

    /** Whether the node has known no other node so far. */
    boolean isAlone() {
        return current.alone();
    }

    /** Whether the node has joined a cluster without slots, and is not {@link #settled} there yet. */
    boolean isNew() {
        return isNew;
    }

    /** Notes that the node has the document of its cluster, or has waited long enough for it. */
    synchronized void settled() {
        isNew = false;
    }

    /** Notes changes of one kind that clients of this node have made, all at the same moment. */
    synchronized void record(SharedKind kind, Collection<Change> changes) {
        record(kind, changes, document().nextTimeMs(clock.unixMs()));
    }

    /** Notes changes that were made at a given time. They lose against later ones, also those that this node does not know yet. */
    synchronized void record(SharedKind kind, Collection<Change> changes, long timeMs) {
        record(kind, changes, _ -> timeMs);
    }

    /** The same for changes of different times. Each call copies the document. */
    synchronized void record(SharedKind kind, Collection<Change> changes, ToLongFunction<Change> timeMs) {
        SharedDocument before = current.document();
        List<SharedEntry> entries = changes.stream().map(change -> new SharedEntry(
                kind.word(), change.name(), new Stamp(timeMs.applyAsLong(change), random.nextLong()), change.content())).toList();
        current = new Content(before.with(entries), current.alone());
        if (phase instanceof Meeting met) {
            phase = new Meeting(met.brought, met.since.with(entries), met.common);
        }
    }

    /**
     * Notes entries of another cluster as changes of this node. The later of two entries stays the later one.
     *
     * @param compared the document from which the caller has computed the entries
     * @return false if the document has changed since then, so that nothing was noted
     */
    synchronized boolean adopt(SharedDocument compared, Collection<SharedEntry> foreign) {
        if (!document().version().equals(compared.version())) {
            return false;
        }
        long timeMs = compared.nextTimeMs(clock.unixMs());
        long tie = random.nextLong() >> 1;
        List<SharedEntry> entries = new ArrayList<>();
        for (SharedEntry entry : foreign.stream().sorted(Comparator.comparing(SharedEntry::stamp)).toList()) {
            entries.add(new SharedEntry(entry.kind(), entry.name(), new Stamp(timeMs, tie + entries.size()), entry.content()));
        }
        current = new Content(compared.with(entries), current.alone());
        return true;
    }

    /**
     * Changes the content of an entry. Changes that other nodes make at the same time come before or after this one, but not in between.
     *
     * @param change gets an empty list if there is no entry
     * @return false if this changes nothing
     */
    synchronized boolean change(SharedKind kind, String name, UnaryOperator<List<String>> change) {
        SharedEntry known = document().find(kind, name);
        List<String> before = known == null ? List.of() : known.content();
        List<String> after = change.apply(before);
        if (after.equals(before)) {
            return false;
        }
        record(kind, List.of(new Change(name, after)));
        return true;
    }

    /**
     * A change that a client has made.
     *
     * @param content empty for a deletion
     */
    record Change(String name, List<String> content) {}

    /** Adds an entry with a stamp of its own to the document of a cluster, unless that has a later one. */
    synchronized void offer(SharedEntry entry) {
        if (document().isOfCluster()) {
            current = new Content(document().with(List.of(entry)), current.alone());
        }
    }

    /** Adds the document of another node. Returns whether that has changed anything. */
    synchronized boolean merge(SharedDocument received) {
        // an exchange that began before a reset may end after it
        SharedDocument other = isAlone() ? received.withoutUpstream() : received;
        SharedDocument before = current.document();
        boolean joins = other.isOfCluster() && !before.isOfCluster();
        SharedDocument merged = joins ? other.with(since().entries()) : before.merge(other);
        for (SharedEntry lost : (joins ? before : phase.brought()).missingIn(merged)) {
            log.warning("Not taken over from this node, because "
                    + (joins ? "its cluster has a state already" : "another node has a later one")
                    + ": " + lost.kind() + " " + ConfigLine.quoted(lost.name()));
        }
        current = new Content(merged, current.alone());
        phase = switch (phase) {
            case Alone alone -> alone;
            case Meeting met when !merged.isOfCluster() ->
                    new Meeting(merged.only(Set.copyOf(met.brought.entries())::contains), met.since, met.common);
            case Meeting _ -> new Member(SharedDocument.EMPTY, before);
            case Member member -> new Member(SharedDocument.EMPTY, member.leftBehind);
        };
        return !merged.version().equals(before.version());
    }

    /**
     * Adds the passwords of another node, which are the present ones of the cluster. With them, a node that does not have the document of
     * its cluster gets everything else. Until then it keeps what it has. Returns whether that has changed anything.
     */
    synchronized boolean takePasswords(SharedDocument passwords) {
        SharedDocument before = current.document();
        if (before.isOfCluster() || !passwords.isOfCluster()) {
            return merge(passwords);
        }
        SharedDocument merged = before.only(entry -> !passwords.has(entry))
                .with(passwords.ofNoCluster().entries()).with(since().entries());
        current = new Content(merged, current.alone());
        return !merged.version().equals(before.version());
    }

    /**
     * Notes whether this node knows other nodes. What a node takes along when it leaves its cluster is its own state from then on. This
     * also holds for a node that was a cluster alone, and has given up its slots before it meets others.
     */
    synchronized void knowsOthers(boolean now, boolean hasSlots) {
        if (now == current.alone()) {
            SharedDocument document = now && hasSlots ? current.document() : current.document().ofNoCluster();
            current = new Content(document, !now);
            isNew = now && !hasSlots;
            phase = phase(current, document, document.isEmpty() ? document : null);
        }
    }

    /**
     * Drops what only a member of the former cluster may have. This records no deletion, which would end the pair of a cluster that this
     * node joins.
     */
    synchronized void forgetCluster() {
        current = new Content(document().withoutUpstream().only(entry -> !SharedPromise.isPromise(entry)), current.alone());
    }

    /**
     * Notes that the nodes that know each other have the same document.
     *
     * @param formed whether it is the document of a cluster from now on
     */
    synchronized void agreed(SharedDocument document, boolean formed) {
        if (document.version().equals(current.document().version())) {
            current = new Content(formed ? document.ofCluster() : document, current.alone());
            phase = phase(current, SharedDocument.EMPTY, document);
        }
    }

    /**
     * Notes the version of another node. It may be what all nodes had in common, as the document of their cluster now. This node then need
     * not ask for it, which it could not if a client has set the first password here meanwhile.
     */
    synchronized void heard(String version) {
        if (phase instanceof Meeting met && met.common != null && version.equals(met.common.ofCluster().version())) {
            merge(met.common.ofCluster());
        }
    }

    private SharedDocument since() {
        return phase instanceof Meeting met ? met.since : SharedDocument.EMPTY;
    }

    /** Returns once what the node has left behind. */
    synchronized SharedDocument takeLeftBehind() {
        if (!(phase instanceof Member member)) {
            return SharedDocument.EMPTY;
        }
        phase = new Member(member.brought, SharedDocument.EMPTY);
        return member.leftBehind;
    }

    /** Writes the document to the file, unless it is already there. */
    void store() throws IOException {
        synchronized (file) {
            Content latest;
            SharedDocument changes;
            synchronized (this) {
                latest = current;
                changes = since();
            }
            boolean changed = !changes.version().equals(storedChanges.version());
            if (changed && !changes.isEmpty()) {
                file.writeChanges(changes);
                storedChanges = changes;
            }
            boolean news = latest.alone() != stored.alone()
                    || !latest.document().version().equals(stored.document().version());
            if (news) {
                file.write(latest);
                stored = latest;
            }
            if (changed && changes.isEmpty()) {
                file.writeChanges(changes);
                storedChanges = changes;
            }
        }
    }

    /** The document in the file. This does not wait for a write. */
    SharedDocument storedDocument() {
        return stored.document();
    }

    /** The version in the file, which other nodes are told. */
    String storedVersion() {
        synchronized (file) {
            return stored.document().version();
        }
    }
}
