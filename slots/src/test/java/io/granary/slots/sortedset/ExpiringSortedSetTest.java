package io.granary.slots.sortedset;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.DoubleText;
import io.granary.resp.Frame;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.InProcess;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Commands on sorted sets whose members expire, in random order, compared with maps. Expired members are invisible also where they
 * remain, as on a replica.
 */
class ExpiringSortedSetTest {

    private static final long START_MS = 1_700_000_000_000L;
    private static final long NEVER = Long.MAX_VALUE;
    private static final int OPERATIONS = Tier.size(80, 300);

    private record Facts(double score, long expiryMs) {}

    private final InProcess server = new InProcess(false, START_MS);
    private final Map<String, Map<String, Facts>> model = new HashMap<>(Map.of("a", new HashMap<>(), "b", new HashMap<>()));
    private long nowMs = START_MS;
    private Random random = new Random(0);
    private int names;

    private Set<String> members() {
        return IntStream.range(0, 1 + random.nextInt(names / 10)).mapToObj(_ -> "m" + random.nextInt(names))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static String listed(Set<String> members) {
        return " MEMBERS " + members.size() + " " + String.join(" ", members);
    }

    private List<String> texts(String request) {
        return server.ask(request).items().stream().map(Frame::text).toList();
    }

    private void operate() {
        String key = random.nextBoolean() ? "a" : "b";
        Map<String, Facts> expected = model.get(key);
        Set<String> some = members();
        double score = random.nextInt(20) / 2.0;
        String scored = some.stream().map(member -> " " + score + " " + member).collect(Collectors.joining());
        switch (random.nextInt(8)) {
            case 0 -> {
                some.forEach(member -> expected.merge(member, new Facts(score, NEVER), (old, _) -> new Facts(score, old.expiryMs)));
                server.ask("ZADD " + key + scored);
            }
            case 1 -> {
                long removed = some.stream().filter(expected::containsKey).count();
                expected.keySet().removeAll(some);
                assertThat(server.ask("ZREM " + key + " " + String.join(" ", some)).text()).isEqualTo("" + removed);
            }
            case 2, 3 -> {
                long expiryMs = nowMs + 1 + random.nextInt(20_000);
                some.forEach(member -> expected.put(member, new Facts(score, expiryMs)));
                server.ask("ZADDEX " + key + " PXAT " + expiryMs + " MEMBERS " + some.size() + scored);
            }
            case 4 -> {
                long expiryMs = random.nextInt(3) == 0 ? NEVER : nowMs + 1 + random.nextInt(20_000);
                some.forEach(member -> expected.computeIfPresent(member, (_, old) -> new Facts(old.score, expiryMs)));
                server.ask((expiryMs == NEVER ? "ZPERSIST " + key : "ZPEXPIREAT " + key + " " + expiryMs) + listed(some));
            }
            case 5 -> {
                List<String> lowest = inOrder(key).stream().limit(some.size()).toList();
                assertThat(texts("ZPOPMIN " + key + " " + some.size())).containsExactlyElementsOf(withScores(expected, lowest));
                lowest.forEach(expected::remove);
            }
            case 6 -> {
                int ms = random.nextInt(3_000);
                server.advance(ms);
                nowMs += ms;
                model.values().forEach(members -> members.values().removeIf(facts -> facts.expiryMs < nowMs));
            }
            default -> {
                Map<String, Facts> united = new HashMap<>(model.get("a"));
                model.get("b").forEach((member, facts) -> united.merge(member, facts,
                        (one, other) -> new Facts(Math.max(one.score, other.score), Math.min(one.expiryMs, other.expiryMs))));
                assertThat(server.ask("ZUNIONSTORE " + key + " 2 a b AGGREGATE MAX").text()).isEqualTo("" + united.size());
                model.put(key, united);
            }
        }
    }

    private List<String> inOrder(String key) {
        Map<String, Facts> members = model.get(key);
        return members.keySet().stream().sorted(
                Comparator.comparingDouble((String member) -> members.get(member).score).thenComparing(member -> member)).toList();
    }

    private static List<String> withScores(Map<String, Facts> facts, List<String> members) {
        List<String> texts = new ArrayList<>();
        members.forEach(member -> texts.addAll(List.of(member, DoubleText.of(facts.get(member).score))));
        return texts;
    }

    private void compare(String key) {
        Map<String, Facts> expected = model.get(key);
        List<String> order = inOrder(key);
        assertThat(texts("ZRANGE " + key + " 0 -1 WITHSCORES")).isEqualTo(withScores(expected, order));
        assertThat(texts("ZREVRANGE " + key + " 1 3")).isEqualTo(order.reversed().stream().skip(1).limit(3).toList());
        assertThat(server.ask("ZCARD " + key).text()).isEqualTo("" + order.size());
        assertThat(server.ask("ZCOUNT " + key + " 2 (7").text())
                .isEqualTo("" + expected.values().stream().filter(facts -> facts.score >= 2 && facts.score < 7).count());
        if (order.isEmpty()) {
            return;
        }
        int rank = random.nextInt(order.size());
        String member = order.get(rank);
        assertThat(server.ask("ZRANK " + key + " " + member).text()).isEqualTo("" + rank);
        assertThat(server.ask("ZRANK " + key + " " + member + " TIES DENSE").text()).isEqualTo("" + expected.values().stream()
                .mapToDouble(Facts::score).filter(score -> score < expected.get(member).score).distinct().count());
        List<String> expiries = order.stream().map(name -> expected.get(name).expiryMs)
                .map(expiryMs -> expiryMs == NEVER ? "-1" : "" + expiryMs).toList();
        assertThat(texts("ZPEXPIRETIME " + key + " MEMBERS " + order.size() + " " + String.join(" ", order))).isEqualTo(expiries);
        Set<String> scanned = new TreeSet<>();
        String cursor = "0";
        do {
            List<Frame> reply = server.ask("ZSCAN " + key + " " + cursor + " NOSCORES").items();
            cursor = reply.getFirst().text();
            reply.getLast().items().forEach(found -> scanned.add(found.text()));
        } while (!cursor.equals("0"));
        assertThat(scanned).containsExactlyInAnyOrderElementsOf(expected.keySet());
    }

    @ParameterizedTest
    @CsvSource({"1, 40, REMOVED", "2, 40, HIDDEN", "3, 1500, REMOVED", "4, 1500, HIDDEN"})
    @Tag("seeded")
    @Tag("system")
    void eachMemberIsThereUntilItExpires(int row, int differentNames, ExpiredKeys reads) {
        long seed = Seeds.ofRow(row);
        random = new Random(seed);
        names = differentNames;
        try (server) {
            for (int i = 0; i < OPERATIONS; i++) {
                server.settings(CallSettings.DEFAULT);
                operate();
                if (i % 5 == 0) {
                    server.settings(CallSettings.DEFAULT.with(reads));
                    compare("a");
                    compare("b");
                }
            }
        }
    }

    /** For example, a program lets members expire at the end of the day, each time they are active. */
    @Test
    void aMemberMayGetTheSameExpiryAgain() {
        try (server) {
            String all = IntStream.range(0, 1500).mapToObj(i -> "m" + i).collect(Collectors.joining(" "));
            server.ask("ZADD a 1 " + all.replace(" ", " 1 "));
            for (int i = 0; i < 3; i++) {
                server.ask("ZPEXPIREAT a " + (START_MS + 1000) + " MEMBERS 1500 " + all);
            }
            server.ask("ZREM a m7 m8 m9");
            server.ask("ZPERSIST a MEMBERS 1 m10");
            server.advance(2000);
            assertThat(texts("ZRANGE a 0 -1")).containsExactly("m10");
        }
    }

    /** A replica must not look for all of them in each command, because it needs the time to remove them. */
    @Test
    @Tag("system")
    void veryManyExpiredMembersCountUntilThePrimaryRemovesThem() {
        try (server) {
            String all = IntStream.rangeClosed(0, ScoredMembers.HIDDEN_MAX).mapToObj(i -> "m" + i).collect(Collectors.joining(" 1 "));
            server.ask("ZADDEX a PXAT " + (START_MS + 1000) + " MEMBERS " + (ScoredMembers.HIDDEN_MAX + 1) + " 1 " + all);
            server.ask("ZADD a 2 stays");
            server.advance(2000);
            server.settings(CallSettings.DEFAULT.with(ExpiredKeys.HIDDEN));
            assertThat(server.ask("ZCARD a").text()).isEqualTo("" + (ScoredMembers.HIDDEN_MAX + 2));
            assertThat(server.ask("ZRANK a stays").text()).isEqualTo("" + (ScoredMembers.HIDDEN_MAX + 1));
            server.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
            server.ask("ZREM a m0");
            server.settings(CallSettings.DEFAULT.with(ExpiredKeys.HIDDEN));
            assertThat(server.ask("ZCARD a").text()).isEqualTo("1");
            assertThat(server.ask("ZRANK a stays").text()).isEqualTo("0");
        }
    }
}
