package io.granary.slots.set;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.InProcess;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Commands on sets whose members expire, in random order, compared with maps of members to their expiries. */
@Tag("system")
class ExpiringSetTest {

    private static final long START_MS = 1_700_000_000_000L;
    private static final long NEVER = Long.MAX_VALUE;
    private static final int OPERATIONS = Tier.size(120, 500);

    private final InProcess server = new InProcess(false, START_MS);
    private final Map<String, Map<String, Long>> model = new HashMap<>(Map.of("a", new HashMap<>(), "b", new HashMap<>()));
    private long nowMs = START_MS;
    private Random random = new Random(0);
    private int names;

    private Set<String> members(int most) {
        return IntStream.range(0, 1 + random.nextInt(most))
                .mapToObj(_ -> random.nextInt(names)).map(number -> number % 2 == 0 ? "member:" + number : "" + number)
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
        Map<String, Long> expected = model.get(key);
        Set<String> some = members(names / 10);
        switch (random.nextInt(9)) {
            case 0 -> {
                long added = some.stream().filter(member -> !expected.containsKey(member)).count();
                some.forEach(member -> expected.putIfAbsent(member, NEVER));
                assertThat(server.ask("SADD " + key + " " + String.join(" ", some)).text()).isEqualTo("" + added);
            }
            case 1 -> {
                long removed = some.stream().filter(expected::containsKey).count();
                expected.keySet().removeAll(some);
                assertThat(server.ask("SREM " + key + " " + String.join(" ", some)).text()).isEqualTo("" + removed);
            }
            case 2, 3 -> {
                long expiryMs = nowMs + 1 + random.nextInt(20_000);
                some.forEach(member -> expected.put(member, expiryMs));
                server.ask("SADDEX " + key + " PXAT " + expiryMs + listed(some));
            }
            case 4 -> {
                long expiryMs = nowMs + 1 + random.nextInt(20_000);
                some.forEach(member -> expected.computeIfPresent(member, (_, _) -> expiryMs));
                server.ask("SPEXPIREAT " + key + " " + expiryMs + listed(some));
            }
            case 5 -> {
                some.forEach(member -> expected.computeIfPresent(member, (_, _) -> NEVER));
                server.ask("SPERSIST " + key + listed(some));
            }
            case 6 -> {
                List<String> popped = texts("SPOP " + key + " " + some.size());
                assertThat(expected.keySet()).containsAll(popped);
                assertThat(popped).hasSize(Math.min(some.size(), expected.size())).doesNotHaveDuplicates();
                popped.forEach(expected::remove);
            }
            case 7 -> {
                int ms = random.nextInt(3_000);
                server.advance(ms);
                nowMs += ms;
                model.values().forEach(members -> members.values().removeIf(expiryMs -> expiryMs < nowMs));
            }
            default -> unite(key);
        }
    }

    /** Each member has the earliest of its expiries. */
    private void unite(String target) {
        Map<String, Long> united = new HashMap<>(model.get("a"));
        model.get("b").forEach((member, expiryMs) -> united.merge(member, expiryMs, Math::min));
        assertThat(server.ask("SUNIONSTORE " + target + " a b").text()).isEqualTo("" + united.size());
        model.put(target, united);
    }

    /** As in a union, each member has the earliest of its expiries. */
    private void intersect() {
        Map<String, Long> common = new HashMap<>(model.get("a"));
        common.keySet().retainAll(model.get("b").keySet());
        common.replaceAll((member, expiryMs) -> Math.min(expiryMs, model.get("b").get(member)));
        assertThat(texts("SINTER a b")).containsExactlyInAnyOrderElementsOf(common.keySet());
        assertThat(server.ask("SINTERSTORE common a b").text()).isEqualTo("" + common.size());
        model.put("common", common);
    }

    private void compare(String key) {
        Map<String, Long> expected = model.get(key);
        assertThat(texts("SMEMBERS " + key)).containsExactlyInAnyOrderElementsOf(expected.keySet());
        if (!expected.isEmpty()) {
            Map<String, Long> expiries = new HashMap<>();
            List<String> members = List.copyOf(expected.keySet());
            List<String> told = texts("SPEXPIRETIME " + key + " MEMBERS " + members.size() + " " + String.join(" ", members));
            IntStream.range(0, members.size()).forEach(i ->
                    expiries.put(members.get(i), told.get(i).equals("-1") ? NEVER : Long.parseLong(told.get(i))));
            assertThat(expiries).isEqualTo(expected);
        }
        List<String> drawn = texts("SRANDMEMBER " + key + " " + names / 20);
        assertThat(drawn).hasSize(Math.min(names / 20, expected.size())).doesNotHaveDuplicates();
        assertThat(expected.keySet()).containsAll(drawn);
        Set<String> scanned = new TreeSet<>();
        String cursor = "0";
        do {
            List<Frame> reply = server.ask("SSCAN " + key + " " + cursor + " COUNT 50").items();
            cursor = reply.getFirst().text();
            reply.getLast().items().forEach(member -> scanned.add(member.text()));
        } while (!cursor.equals("0"));
        assertThat(scanned).containsExactlyInAnyOrderElementsOf(expected.keySet());
    }

    @ParameterizedTest
    @CsvSource({"1, 40", "2, 40", "3, 3000"})
    @Tag("seeded")
    void eachMemberIsThereUntilItExpires(int row, int differentNames) {
        long seed = Seeds.ofRow(row);
        random = new Random(seed);
        names = differentNames;
        try (server) {
            for (int i = 0; i < OPERATIONS; i++) {
                operate();
                if (i % 10 == 0) {
                    compare("a");
                    compare("b");
                    intersect();
                    compare("common");
                }
            }
        }
    }
}
