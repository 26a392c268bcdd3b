package io.granary.slots.set;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.InProcess;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Commands on sets that grow beyond a packed value and shrink again, in random order, compared with sets of Java. */
@Tag("seeded")
@Tag("system")
class LargeSetTest {

    private static final List<String> KEYS = List.of("a", "b", "c", "d");
    private static final int MEMBERS = 3_000;
    private static final int OPERATIONS = Tier.size(700, 2_000);
    private static final int LARGE_MIN = Tier.size(15, 50);

    private final InProcess server = new InProcess(false, 0);
    private final Random random = new Random(Seeds.first());
    private final TreeMap<String, Set<String>> model = new TreeMap<>();
    private int large;

    private String key() {
        return KEYS.get(random.nextInt(KEYS.size()));
    }

    private Set<String> expected(String key) {
        return model.getOrDefault(key, Set.of());
    }

    private void put(String key, Set<String> members) {
        if (members.isEmpty()) {
            model.remove(key);
        } else {
            model.put(key, members);
        }
    }

    /** Integers, words, and now and then a member that is longer than a leaf holds. */
    private String member() {
        int number = random.nextInt(MEMBERS);
        return number % 3 == 0 ? Integer.toString(number) : number % 500 == 1 ? "long".repeat(100) + number : "member:" + number;
    }

    private Set<String> members(int count) {
        return IntStream.range(0, count).mapToObj(_ -> member()).collect(Collectors.toCollection(TreeSet::new));
    }

    private long number(String request) {
        return Long.parseLong(server.ask(request).text());
    }

    private Set<String> texts(String request) {
        List<String> texts = server.ask(request).items().stream().map(Frame::text).toList();
        Set<String> distinct = new TreeSet<>(texts);
        assertThat(distinct).hasSameSizeAs(texts);
        return distinct;
    }

    private void operate() {
        String key = key();
        Set<String> before = expected(key);
        Set<String> after = new TreeSet<>(before);
        switch (random.nextInt(12)) {
            case 0, 1, 2, 3 -> {
                Set<String> added = members(1 + random.nextInt(400));
                after.addAll(added);
                assertThat(number("SADD " + key + " " + String.join(" ", added))).isEqualTo(after.size() - before.size());
            }
            case 4 -> {
                Set<String> removed = members(1 + random.nextInt(300));
                after.removeAll(removed);
                assertThat(number("SREM " + key + " " + String.join(" ", removed))).isEqualTo(before.size() - after.size());
            }
            case 5 -> {
                int count = random.nextInt(200);
                Set<String> popped = texts("SPOP " + key + " " + count);
                assertThat(popped).hasSize(Math.min(count, before.size()));
                assertThat(before.containsAll(popped)).isTrue();
                after.removeAll(popped);
            }
            case 6 -> combine("SINTERSTORE", Set::retainAll);
            case 7 -> combine("SDIFFSTORE", Set::removeAll);
            case 8 -> combine("SUNIONSTORE", Set::addAll);
            case 9 -> rename(key);
            default -> {
                read(key);
                return;
            }
        }
        if (!after.equals(before)) {
            put(key, after);
        }
    }

    private void combine(String command, BiConsumer<Set<String>, Set<String>> operation) {
        String target = key();
        String first = key();
        String second = key();
        Set<String> result = new TreeSet<>(expected(first));
        operation.accept(result, expected(second));
        assertThat(number(command + " " + target + " " + first + " " + second)).isEqualTo(result.size());
        put(target, result);
    }

    private void rename(String key) {
        String target = key();
        if (!target.equals(key) && model.containsKey(key)) {
            if (random.nextBoolean()) {
                server.ask("RENAME " + key + " " + target);
                model.put(target, model.remove(key));
            } else {
                server.ask("COPY " + key + " " + target + " REPLACE");
                model.put(target, new TreeSet<>(expected(key)));
            }
        }
    }

    private void read(String key) {
        Set<String> expected = expected(key);
        assertThat(number("SCARD " + key)).isEqualTo(expected.size());
        assertThat(texts("SMEMBERS " + key)).isEqualTo(expected);
        assertThat(scanned(key)).isEqualTo(expected);
        int count = random.nextInt(100);
        Set<String> drawn = texts("SRANDMEMBER " + key + " " + count);
        assertThat(drawn).hasSize(Math.min(count, expected.size()));
        assertThat(expected.containsAll(drawn)).isTrue();
        String member = member();
        assertThat(number("SISMEMBER " + key + " " + member)).isEqualTo(expected.contains(member) ? 1 : 0);
        large += expected.size() > 1_000 ? 1 : 0;
    }

    private Set<String> scanned(String key) {
        Set<String> members = new HashSet<>();
        String cursor = "0";
        do {
            List<Frame> reply = server.ask("SSCAN " + key + " " + cursor + " COUNT 50").items();
            cursor = reply.getFirst().text();
            reply.getLast().items().forEach(member -> assertThat(members.add(member.text())).isTrue());
        } while (!cursor.equals("0"));
        return members;
    }

    @Test
    void commandsSeeALargeSetAsASmallOne() {
        try (server) {
            for (int i = 0; i < OPERATIONS || large < LARGE_MIN; i++) {
                assertThat(i).as("operations until the values were large often enough").isLessThan(20 * OPERATIONS);
                operate();
            }
        }
    }
}
