package io.granary.tools.operator;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.granary.node.simulation.Simulation;
import io.granary.tools.operator.Action.Ending;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * Derives from the events of a run where the latest acknowledged write of a shard may be stored. It knows no record of the in-sync set.
 *
 * <p>A write is on the primary that has acknowledged it. If the shard has served for {@link #SETTLE_MS} beside a replica, the write is
 * also on one replica: on another machine, if the shard has a replica there. That replica may be any that has run within this time. Each
 * such choice is a possible <em>quorum</em>.
 *
 * <p>The shard may wait if a possible quorum has no running member that is intact, and a node that may have the write is absent. It may
 * lose writes if all copies of a possible quorum are destroyed.
 */
final class ShardCopies {

    /** The time of service after which each running replica must count for the writes, and no absent one may. */
    static final int SETTLE_MS = 3000;

    /** A longer time between two acknowledgements is an outage. */
    private static final int GAP_MS_MAX = 500;
    /** With {@code everysec}, older writes are on the disk. */
    private static final int UNSYNCED_MS_MAX = 2500;

    /** Whether acknowledgements depend on a replica. */
    private enum Counts { SURELY, MAYBE, NO }

    private static final class Copy {
        final Member member;
        Counts counts = Counts.MAYBE;
        boolean present = true;
        /** The node can know that it has each write that it has confirmed. */
        boolean intact = true;
        /** The node has these writes, even if it cannot know that. */
        boolean complete = true;
        boolean destroyed;

        Copy(Member member) {
            this.member = member;
        }
    }

    private final Persistence persistence;
    private final Map<Member, Copy> copies = new LinkedHashMap<>();
    private Copy primary;
    private boolean primaryWasAway;
    private String latestWrite = "the first write";
    private long latestNanos;
    /** The time of service since the last change. */
    private long servedNanos;
    /** When the shard has last been settled. */
    private long settledNanos;

    ShardCopies(Member first, Persistence persistence) {
        this.persistence = persistence;
        primary = new Copy(first);
        copies.put(first, primary);
    }

    Member primary() {
        return primary.member;
    }

    /** From the oldest to the newest. */
    List<Member> members() {
        return copies.values().stream().filter(copy -> !copy.destroyed).map(copy -> copy.member).toList();
    }

    boolean has(Member member) {
        return copies.containsKey(member) && !copies.get(member).destroyed;
    }

    // ---- events ----

    void joined(Member member) {
        copies.put(member, new Copy(member));
        unsettle();
    }

    /** The member has lost its directory, or replicates another shard. */
    void destroyed(Member member) {
        left(List.of(member));
        Copy copy = copies.get(member);
        copy.destroyed = true;
        copy.intact = false;
        copy.complete = false;
    }

    /** The processes of these members have ended at the same moment. */
    void ended(List<Member> members, Ending ending) {
        left(members);
        if (ending != Ending.SHUTDOWN && persistence != Persistence.ALWAYS) {
            for (Member member : members) {
                Copy copy = copies.get(member);
                copy.intact = false;
                // a primary writes to its append-only file before it replies
                copy.complete &= copy == primary && ending == Ending.KILL && persistence == Persistence.EVERYSEC;
            }
        }
    }

    /** These members confirm no writes from now on. Only a primary that remains can go on without them. */
    void left(List<Member> members) {
        members.forEach(member -> copies.get(member).present = false);
        if (primary.present) {
            distrust(copy -> !copy.present);
        }
        primaryWasAway |= !primary.present;
        unsettle();
    }

    void returned(Member member) {
        Copy copy = copies.get(member);
        copy.present = true;
        if (copy.counts == Counts.NO) {
            copy.counts = Counts.MAYBE;
        }
        unsettle();
    }

    /** A member is the primary. A new one, or one that has been away, begins with the replicas that it happens to reach. */
    void leads(Member member) {
        Copy leader = copies.get(member);
        if (leader.present && (leader != primary || primaryWasAway)) {
            primary.counts = Counts.MAYBE;
            primary = leader;
            primaryWasAway = false;
            distrust(_ -> true);
            unsettle();
        }
    }

    void acknowledged(Member member, String write) {
        leads(member);
        long now = Simulation.nowNanos();
        latestWrite = "%s, which %s has acknowledged at %.3f s,".formatted(write, member, now / 1e9);
        if (primary.member == member && primary.present) {
            primary.intact = true;
            primary.complete = true;
            servedNanos += Math.min(now - latestNanos, MILLISECONDS.toNanos(GAP_MS_MAX));
            if (servedNanos >= MILLISECONDS.toNanos(SETTLE_MS)) {
                settle(now);
            }
        }
        latestNanos = now;
    }

    private void settle(long now) {
        settledNanos = now;
        boolean spread = copies.values().stream().anyMatch(copy -> copy.present && isElsewhere(copy));
        for (Copy copy : copies.values()) {
            copy.counts = !copy.present ? Counts.NO : spread && !isElsewhere(copy) ? Counts.MAYBE : Counts.SURELY;
            copy.intact |= copy.present;
            copy.complete |= copy.present;
        }
    }

    /** A replica on the primary's machine counts for certain only while nothing changes, because any other one may replace it. */
    private void unsettle() {
        servedNanos = 0;
        if (primary.present && !primaryWasAway) {
            distrust(copy -> !isElsewhere(copy));
        }
    }

    private void distrust(Predicate<Copy> affected) {
        copies.values().stream().filter(copy -> copy.counts == Counts.SURELY).filter(affected).forEach(copy -> copy.counts = Counts.MAYBE);
    }

    private boolean isElsewhere(Copy copy) {
        return !copy.member.machine().equals(primary.member.machine());
    }

    // ---- conclusions ----

    private List<List<Copy>> possibleQuorums() {
        List<Copy> replicas = copies.values().stream().filter(copy -> copy != primary && copy.counts != Counts.NO).toList();
        List<Copy> certain = replicas.stream().filter(copy -> copy.counts == Counts.SURELY).toList();
        if (certain.isEmpty()) {
            return List.of(List.of(primary));
        }
        boolean spread = certain.stream().anyMatch(this::isElsewhere);
        return replicas.stream().filter(copy -> !spread || isElsewhere(copy)).map(copy -> List.of(primary, copy)).toList();
    }

    /** Names the write that the running nodes could lose by serving, if there is one. */
    Optional<String> writeAtRisk() {
        // after a crash without an append-only file, the snapshot of a node that has long been absent may be the latest
        List<Member> absent = copies.values().stream()
                .filter(copy -> !copy.present && (copy == primary || copy.counts != Counts.NO || persistence == Persistence.SNAPSHOTS))
                .map(copy -> copy.member).toList();
        return possibleQuorums().stream()
                .filter(quorum -> !absent.isEmpty() && quorum.stream().noneMatch(copy -> copy.present && copy.intact))
                .findFirst().map(quorum -> "%s may have been confirmed by %s alone, of which no intact node runs; %s may have it"
                        .formatted(latestWrite, quorum.stream().map(copy -> copy.member).toList(), absent));
    }

    boolean survivesCrashOfPrimary() {
        return persistence == Persistence.ALWAYS
                || possibleQuorums().stream().allMatch(quorum -> quorum.stream().anyMatch(copy -> copy != primary && copy.complete));
    }

    /** The time after which all copies of a write may have been destroyed, if that has happened to any write. */
    OptionalLong lostSinceNanos() {
        return possibleQuorums().stream().filter(quorum -> quorum.stream().noneMatch(copy -> copy.complete))
                .mapToLong(quorum -> persistence == Persistence.SNAPSHOTS || quorum.stream().anyMatch(copy -> copy.destroyed) ? 0
                        : settledNanos - MILLISECONDS.toNanos(UNSYNCED_MS_MAX)).min();
    }
}
