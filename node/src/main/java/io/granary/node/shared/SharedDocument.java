package io.granary.node.shared;

import io.granary.node.system.Digest;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The users, functions and settings that the nodes of a cluster share. A document is immutable.
 *
 * <p>WHY ALL NODES END IN THE SAME STATE. A document has at most one entry for each user, library and setting. A deletion is an entry
 * as well. A merge keeps the entry with the higher stamp, and stamps are unique. So the order in which documents are merged does not
 * matter, and neither does it if one is merged twice. Two nodes that have seen the same changes have the same document.
 *
 * <p>WHOSE STATE COUNTS WHEN NODES MEET. The document of a cluster has the entry {@link #OF_CLUSTER}. If only one of two documents has
 * it, a merge keeps this document as it is: nothing that was done on a new node changes the cluster. Nodes that form a cluster have no
 * such document yet, so their entries are merged.
 */
final class SharedDocument {

    static final SharedDocument EMPTY = new SharedDocument(new TreeMap<>());

    /** So many deletions are remembered. A node that was away for longer brings back what was deleted before. */
    static final int DELETIONS_MAX = 10_000;

    /** It is the same on all nodes, so that it does not matter which of them adds it. */
    private static final SharedEntry OF_CLUSTER = new SharedEntry("cluster", "formed", new Stamp(0, 0), List.of("yes"));

    private static final int VERSION_BYTES = 16;

    /** By {@link SharedEntry#key}. Never changed. */
    private final TreeMap<String, SharedEntry> entries;
    private final String version;
    private final long latestMs;

    private SharedDocument(TreeMap<String, SharedEntry> entries) {
        this.entries = entries;
        this.version = version(entries.values());
        this.latestMs = entries.values().stream().mapToLong(entry -> entry.stamp().timeMs()).max().orElse(0);
    }

    /** A document with these entries. Of several with the same name, the latest counts. */
    static SharedDocument of(Collection<SharedEntry> all) {
        return EMPTY.with(all);
    }

    /**
     * Names the content. Documents with the same version are equal. The version is computed from the stamps alone, so it reveals
     * nothing about passwords.
     */
    String version() {
        return version;
    }

    private static String version(Collection<SharedEntry> entries) {
        ByteBuffer stamps = ByteBuffer.allocate(entries.size() * 2 * Long.BYTES);
        entries.forEach(entry -> stamps.putLong(entry.stamp().timeMs()).putLong(entry.stamp().tie()));
        return Digest.SHA_256.hex(stamps.array()).substring(0, 2 * VERSION_BYTES);
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    /** All entries, also the deleted ones, in the order of their names. */
    Collection<SharedEntry> entries() {
        return List.copyOf(entries.values());
    }

    /** The entries of a kind, also the deleted ones, in the order of their names. */
    List<SharedEntry> entries(SharedKind kind) {
        return entries.values().stream().filter(entry -> entry.is(kind)).toList();
    }

    /** What the entries of a kind contain, by their names. */
    Map<String, List<String>> contents(SharedKind kind) {
        Map<String, List<String>> contents = new TreeMap<>();
        entries(kind).stream().filter(entry -> !entry.isDeleted()).forEach(entry -> contents.put(entry.name(), entry.content()));
        return contents;
    }

    @Nullable SharedEntry find(SharedKind kind, String name) {
        return entries.get(SharedEntry.key(kind.word(), name));
    }

    /** Whether this document has an entry for the same user, library or setting. */
    boolean has(SharedEntry entry) {
        return entries.containsKey(entry.key());
    }

    /** Whether this is the document of a cluster, and not of nodes that may still form one. */
    boolean isOfCluster() {
        return entries.containsKey(OF_CLUSTER.key());
    }

    SharedDocument ofCluster() {
        return with(List.of(OF_CLUSTER));
    }

    SharedDocument ofNoCluster() {
        return of(entries.values().stream().filter(entry -> !entry.equals(OF_CLUSTER)).toList());
    }

    /** This document without the pair or the followed server, and without their logins. */
    SharedDocument withoutUpstream() {
        String login = SharedEntry.key(SharedKind.USER.word(), SharedUsers.PAIR);
        return only(entry -> !entry.is(SharedKind.FOLLOWING) && !entry.key().equals(login));
    }

    /** Some of the entries, in a document that is of a cluster if this one is. */
    SharedDocument only(Predicate<SharedEntry> wanted) {
        return of(entries.values().stream().filter(entry -> entry.equals(OF_CLUSTER) || wanted.test(entry)).toList());
    }

    /** The entries of this document whose content another document does not have. */
    List<SharedEntry> missingIn(SharedDocument other) {
        return entries.values().stream().filter(entry -> {
            SharedEntry found = other.entries.get(entry.key());
            return found == null ? !entry.isDeleted() : !found.content().equals(entry.content());
        }).toList();
    }

    /** The time for a change that is later than all changes in this document. */
    long nextTimeMs(long nowMs) {
        return Math.max(nowMs, latestMs + 1);
    }

    SharedDocument merge(SharedDocument other) {
        if (isOfCluster() != other.isOfCluster()) {
            return isOfCluster() ? this : other;
        }
        return version.equals(other.version) ? this : with(other.entries.values());
    }

    SharedDocument with(Collection<SharedEntry> changes) {
        TreeMap<String, SharedEntry> merged = new TreeMap<>(entries);
        for (SharedEntry change : changes) {
            merged.merge(change.key(), change, (one, two) -> one.stamp().compareTo(two.stamp()) >= 0 ? one : two);
        }
        forgetOldDeletions(merged);
        return new SharedDocument(merged);
    }

    private static void forgetOldDeletions(Map<String, SharedEntry> entries) {
        List<SharedEntry> deleted = entries.values().stream().filter(SharedEntry::isDeleted)
                .sorted((one, two) -> one.stamp().compareTo(two.stamp())).toList();
        deleted.subList(0, Math.max(0, deleted.size() - DELETIONS_MAX)).forEach(entry -> entries.remove(entry.key()));
    }
}
