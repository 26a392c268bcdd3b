package io.granary.slots.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedScore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

/** A {@link ScoreTree} beside a map and a sorted set. */
final class ScoreTreeModel extends TreeModel {

    private record Member(String name, double score, long expiryMs) {

        Member(String name, double score) {
            this(name, score, FieldEntry.NO_EXPIRY);
        }
    }

    private static final Comparator<Member> ORDER =
            Comparator.comparingDouble(Member::score).thenComparing(Member::name);

    private final int names;
    private final int scores;
    private final ScoreTree tree;
    private final Map<String, Member> byName = new HashMap<>();
    private final TreeSet<Member> byScore = new TreeSet<>(ORDER);

    // A scan that goes on while the value changes.
    private long cursor;
    private Set<String> always = new HashSet<>();
    private Set<String> seen = new HashSet<>();
    private int scans;

    private long nowMs = 1_700_000_000_000L;
    private int expired;
    private int lastAddedTogether = 999_999;
    private int addedTogetherMax;

    /** @param scores how many different ones there are */
    ScoreTreeModel(TestSlot slot, Random random, int names, int scores) {
        super(slot, random);
        this.names = names;
        this.scores = scores;
        this.tree = new ScoreTree(slot.memory, hash);
        this.head = tree.create(slot);
    }

    @Override
    void operate(boolean growing) {
        tree.open(slot, head);
        int dice = random.nextInt(100);
        String name = name(names);
        if (dice == 0 && growing && !byName.isEmpty()) {
            addDescending();
        } else if (dice < (growing ? 60 : 20)) {
            put(name, scoreFor(name));
        } else if (dice < 80) {
            assertThat(tree.remove(bytes(name), 0, name.length())).isEqualTo(byName.containsKey(name));
            forget(name);
        } else if (dice < 86) {
            removeAt();
        } else if (dice < 90) {
            scan();
        } else if (dice < 92) {
            changeExpiry(name);
        } else if (dice < 93) {
            expire();
        } else if (dice < 96) {
            find(name);
        } else {
            count(name);
        }
        assertThat(tree.size()).isEqualTo(byName.size());
    }

    /** Half of the changes are small, so that the member often stays in its leaf. */
    private double scoreFor(String name) {
        Member present = byName.get(name);
        return present == null || random.nextBoolean()
                ? random.nextInt(scores) - 5 : Math.clamp(present.score + random.nextInt(-9, 10), -5, scores - 6);
    }

    private void put(String name, double score) {
        boolean isNew = !byName.containsKey(name);
        assertThat(tree.put(score, bytes(name), 0, name.length())).isEqualTo(isNew);
        replace(new Member(name, score, isNew ? FieldEntry.NO_EXPIRY : byName.get(name).expiryMs));
    }

    /** The tree takes the members up to the first one that it has already, that expires, or that is out of order. */
    private void addDescending() {
        List<Member> members = descending();
        int expected = 0;
        for (Member lowest = byScore.first(); expected < members.size(); lowest = members.get(expected++)) {
            Member next = members.get(expected);
            if (byName.containsKey(next.name) || next.expiryMs != FieldEntry.NO_EXPIRY || ORDER.compare(next, lowest) >= 0) {
                break;
            }
        }
        try (NativeBytes packed = new NativeBytes()) {
            ListpackBuilder builder = new ListpackBuilder(packed);
            PackedScore score = new PackedScore();
            for (Member member : members) {
                builder.add(bytes(member.name), 0, member.name.length());
                score.add(member.score, member.expiryMs, builder);
            }
            builder.end();
            assertThat(tree.addDescending(packed.segment(), Listpack.first(0)))
                    .isEqualTo(Listpack.skip(packed.segment(), Listpack.first(0), 2 * expected));
            addedTogetherMax = Math.max(addedTogetherMax, expected);
        } finally {
            // without memory, the tree has only the first ones
            members.stream().limit(tree.size() - byName.size()).forEach(this::replace);
            members.forEach(member -> find(member.name));
        }
    }

    /** Members of which most are new, and belong before all others. Their names come before those of other operations. */
    private List<Member> descending() {
        List<Member> members = new ArrayList<>();
        double score = byScore.first().score;
        for (int i = random.nextInt(170); i > 0; i--) {
            score -= scores == 1 ? 0 : random.nextInt(2);
            String name = "#" + --lastAddedTogether;
            members.add(switch (random.nextInt(600)) {
                case 0 -> new Member(byScore.last().name, score - 1);
                case 1 -> new Member(name, score, nowMs);
                case 2 -> new Member(name, score + 2);
                default -> new Member(name, score);
            });
        }
        return members;
    }

    private void replace(Member member) {
        Member before = byName.put(member.name, member);
        if (before != null) {
            byScore.remove(before);
        }
        byScore.add(member);
    }

    private void changeExpiry(String name) {
        if (tree.find(bytes(name), 0, name.length())) {
            long expiryMs = switch (random.nextInt(4)) {
                case 0 -> FieldEntry.NO_EXPIRY;
                case 1 -> byName.get(name).expiryMs;
                default -> nowMs + random.nextInt(100_000);
            };
            tree.setExpiry(expiryMs);
            assertThat(tree.entry().expiryMs()).isEqualTo(expiryMs);
            replace(new Member(name, byName.get(name).score, expiryMs));
        }
    }

    private boolean hasExpired(Member member) {
        return member.expiryMs != FieldEntry.NO_EXPIRY && member.expiryMs < nowMs;
    }

    private void expire() {
        nowMs += random.nextInt(20_000);
        int max = 1 + random.nextInt(20);
        long due = byScore.stream().filter(this::hasExpired).count();
        assertThat(tree.countExpired(nowMs)).isEqualTo(due);
        if (due > 0) {
            tree.at(tree.rankOfExpired(random.nextLong(due)));
            assertThat(hasExpired(shown(tree.entry()))).isTrue();
        }
        int removed = tree.expire(nowMs, max, entry -> {
            assertThat(entry.expiryMs()).isBetween(0L, nowMs - 1);
            forget(shown(entry).name);
        });
        assertThat(removed).isEqualTo((int) Math.min(max, due));
        assertThat(tree.deadlineMs()).isEqualTo(byScore.stream().mapToLong(Member::expiryMs)
                .filter(expiryMs -> expiryMs != FieldEntry.NO_EXPIRY).min().orElse(FieldEntry.NO_EXPIRY));
        expired += removed;
    }

    private void forget(String name) {
        Member member = byName.remove(name);
        if (member != null) {
            byScore.remove(member);
        }
        always.remove(name);
    }

    private void removeAt() {
        if (!byName.isEmpty()) {
            long rank = switch (random.nextInt(3)) {
                case 0 -> 0;
                case 1 -> tree.size() - 1;
                default -> random.nextLong(tree.size());
            };
            tree.at(rank);
            Member member = shown(tree.entry());
            if (rank == 0) {
                assertThat(member).isEqualTo(byScore.first());
            }
            assertThat(byScore.contains(member)).isTrue();
            int max = random.nextInt(30) == 0 ? 1 + random.nextInt(100) : 1;
            int removed = tree.remove(max);
            assertThat(removed).isBetween(1, max);
            byScore.tailSet(member).stream().limit(removed).map(Member::name).toList().forEach(this::forget);
        }
    }

    private static Member shown(ScoreEntry entry) {
        return new Member(text(entry.memory(), entry.memberOffset(), entry.memberLength()), entry.score(), entry.expiryMs());
    }

    private void find(String name) {
        assertThat(tree.find(bytes(name), 0, name.length())).isEqualTo(byName.containsKey(name));
        if (byName.containsKey(name)) {
            Member member = shown(tree.entry());
            assertThat(member).isEqualTo(byName.get(name));
            long rank = tree.rank();
            tree.at(rank);
            assertThat(shown(tree.entry())).isEqualTo(member);
            Member next = byScore.higher(member);
            assertThat(tree.next()).isEqualTo(next != null);
            assertThat(shown(tree.entry())).isEqualTo(next == null ? member : next);
        }
    }

    /** The members before and behind a limit are on the right side of it. */
    private void count(String name) {
        double score = random.nextInt(scores + 2) - 6;
        boolean orEqual = random.nextBoolean();
        long below = tree.countBelow(score, orEqual);
        if (below > 0) {
            tree.at(below - 1);
            assertThat(tree.entry().score()).isLessThan(orEqual ? score + 1 : score);
        }
        if (below < tree.size()) {
            tree.at(below);
            assertThat(tree.entry().score()).isGreaterThanOrEqualTo(orEqual ? score + 1 : score);
        }
        assertThat(tree.differentBelow(score, orEqual)).isEqualTo(byScore.stream().mapToDouble(Member::score)
                .filter(other -> other < score || (orEqual && other == score)).distinct().count());
        if (scores == 1) {
            long lower = tree.countBelow(bytes(name), 0, name.length(), orEqual);
            assertThat(lower).isEqualTo(byScore.headSet(new Member(name, -5), orEqual).size());
        }
    }

    private void scan() {
        if (cursor == 0) {
            always = new HashSet<>(byName.keySet());
            seen = new HashSet<>();
        }
        cursor = tree.scan(cursor, 1, entry -> {
            Member member = shown(entry);
            assertThat(byName).containsEntry(member.name, member);
            assertThat(seen.add(member.name) || !always.contains(member.name)).isTrue();
        });
        if (cursor == 0) {
            assertThat(seen.containsAll(always)).isTrue();
            scans++;
        }
    }

    @Override
    void addNumbered(int number, int rank) {
        tree.open(slot, head);
        String name = numberedName(number);
        // Short runs of equal scores, and one that is longer than an upper node.
        int score = (number > 1_000 && number < 2_500 ? 1_000 : number) / 8;
        Member member = new Member(name, score, nowMs + number / 2);
        assertThat(tree.put(member.score, bytes(name), 0, name.length())).isTrue();
        assertThat(tree.find(bytes(name), 0, name.length())).isTrue();
        tree.setExpiry(member.expiryMs);
        assertThat(tree.rank()).isEqualTo(rank);
        replace(member);
    }

    @Override
    void removeNumbered(int number, int rank) {
        tree.open(slot, head);
        String name = numberedName(number);
        assertThat(tree.remove(bytes(name), 0, name.length())).isTrue();
        forget(name);
    }

    @Override
    int numberedPerLeaf() {
        return CountedScores.LEAF_ENTRIES_MAX;
    }

    @Override
    void compare() {
        tree.open(slot, head);
        List<Member> found = new ArrayList<>();
        if (tree.size() > 0) {
            tree.at(0);
            do {
                found.add(shown(tree.entry()));
            } while (tree.next());
            assertThat(tree.previous()).isEqualTo(found.size() > 1);
        }
        assertThat(found).isEqualTo(List.copyOf(byScore));
        assertThat(tree.head().bytes()).isEqualTo(slot.bytes);
    }

    @Override
    void end() {
        assertThat(scans).isPositive();
        assertThat(expired).isPositive();
        assertThat(addedTogetherMax).isGreaterThan(CountedScores.LEAF_ENTRIES_MAX);
    }

    @Override
    Object copy() {
        return new ArrayList<>(byScore.descendingSet());
    }

    @Override
    Object empty() {
        return new ArrayList<Member>();
    }

    @Override
    @SuppressWarnings("unchecked")
    void collect(Object into, long leaf, long elements) {
        List<Member> members = new ArrayList<>();
        tree.readLeaf(leaf, entry -> members.add(shown(entry)));
        assertThat(members).hasSize((int) elements);
        ((List<Member>) into).addAll(members.reversed());
    }
}
