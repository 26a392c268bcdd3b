package io.granary.slots.sortedset;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.InProcess;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Commands on sorted sets that grow beyond a packed value and shrink again, in random order, compared with maps of Java. */
@Tag("seeded")
@Tag("system")
class LargeSortedSetTest {

    private static final List<String> KEYS = List.of("a", "b", "c", "d");
    private static final int MEMBERS = 3_000;
    private static final int OPERATIONS = Tier.size(250, 1_000);
    private static final int LARGE_MIN = Tier.size(8, 50);

    private final InProcess server = new InProcess(false, 0);
    private final Random random = new Random(Seeds.first());
    private final TreeMap<String, Map<String, Double>> model = new TreeMap<>();
    private int large;

    private String key() {
        return KEYS.get(random.nextInt(KEYS.size()));
    }

    private Map<String, Double> copyOf(String key) {
        return new HashMap<>(model.getOrDefault(key, Map.of()));
    }

    private void put(String key, Map<String, Double> members) {
        if (members.isEmpty()) {
            model.remove(key);
        } else {
            model.put(key, members);
        }
    }

    /** Integers, words, and now and then a member that is longer than others. */
    private String member() {
        int number = random.nextInt(MEMBERS);
        return number % 3 == 0 ? Integer.toString(number) : number % 500 == 1 ? "long".repeat(100) + number : "member:" + number;
    }

    /** Few different scores, so that many members share one. */
    private double score() {
        return random.nextInt(-200, 200) / 4.0;
    }

    /** The members as ZRANGE has them. */
    private static List<Map.Entry<String, Double>> ranked(Map<String, Double> members) {
        List<Map.Entry<String, Double>> ranked = new ArrayList<>(members.entrySet());
        ranked.sort(Map.Entry.<String, Double>comparingByValue().thenComparing(Map.Entry::getKey, Comparator.naturalOrder()));
        return ranked;
    }

    private static List<String> texts(List<Map.Entry<String, Double>> members) {
        return members.stream().map(Map.Entry::getKey).toList();
    }

    private long number(String request) {
        return Long.parseLong(server.ask(request).text());
    }

    private List<String> texts(String request) {
        return server.ask(request).items().stream().map(Frame::text).toList();
    }

    private void operate() {
        String key = key();
        Map<String, Double> members = copyOf(key);
        List<Map.Entry<String, Double>> ranked = ranked(members);
        switch (random.nextInt(12)) {
            case 0, 1, 2, 3 -> add(key, members);
            case 4 -> {
                List<String> removed = IntStream.range(0, 1 + random.nextInt(200)).mapToObj(_ -> member()).distinct().toList();
                long present = removed.stream().filter(members::containsKey).count();
                removed.forEach(members::remove);
                assertThat(number("ZREM " + key + " " + String.join(" ", removed))).isEqualTo(present);
            }
            case 5 -> {
                int count = Math.min(random.nextInt(300), ranked.size());
                List<String> popped = texts(ranked.subList(ranked.size() - count, ranked.size()).reversed());
                popped.forEach(members::remove);
                List<String> reply = texts("ZPOPMAX " + key + " " + count);
                assertThat(IntStream.range(0, count).mapToObj(i -> reply.get(2 * i)).toList()).isEqualTo(popped);
            }
            case 6 -> {
                double min = score();
                double max = min + random.nextInt(10);
                long before = members.size();
                members.values().removeIf(score -> score >= min && score < max);
                assertThat(number("ZREMRANGEBYSCORE " + key + " " + min + " (" + max)).isEqualTo(before - members.size());
            }
            case 7 -> unite(key, members);
            case 8 -> {
                String target = key();
                if (!target.equals(key) && !members.isEmpty()) {
                    server.ask("COPY " + key + " " + target + " REPLACE");
                    put(target, copyOf(key));
                }
            }
            default -> {
                read(key, members, ranked);
                return;
            }
        }
        put(key, members);
    }

    private void add(String key, Map<String, Double> members) {
        Map<String, Double> added = new HashMap<>();
        for (int i = random.nextInt(400); i >= 0; i--) {
            added.put(member(), score());
        }
        long before = members.size();
        members.putAll(added);
        String pairs = added.entrySet().stream().map(pair -> pair.getValue() + " " + pair.getKey()).collect(Collectors.joining(" "));
        assertThat(number("ZADD " + key + " " + pairs)).isEqualTo(members.size() - before);
    }

    private void unite(String key, Map<String, Double> members) {
        String other = key();
        copyOf(other).forEach((member, score) -> members.merge(member, score, Double::sum));
        assertThat(number("ZUNIONSTORE " + key + " 2 " + key + " " + other)).isEqualTo(members.size());
    }

    private void read(String key, Map<String, Double> members, List<Map.Entry<String, Double>> ranked) {
        assertThat(number("ZCARD " + key)).isEqualTo(members.size());
        assertThat(texts("ZRANGE " + key + " 0 -1")).isEqualTo(texts(ranked));
        assertThat(scanned(key)).isEqualTo(members);
        double min = score();
        assertThat(texts("ZRANGE " + key + " inf " + min + " BYSCORE REV"))
                .isEqualTo(texts(ranked.stream().filter(member -> member.getValue() >= min).toList().reversed()));
        if (!ranked.isEmpty()) {
            int rank = random.nextInt(ranked.size());
            assertThat(number("ZRANK " + key + " " + ranked.get(rank).getKey())).isEqualTo(rank);
            double score = ranked.get(rank).getValue();
            String request = " " + key + " " + ranked.get(rank).getKey() + " TIES ";
            assertThat(number("ZRANK" + request + "MIN")).isEqualTo(members.values().stream().filter(other -> other < score).count());
            assertThat(number("ZREVRANK" + request + "DENSE"))
                    .isEqualTo(members.values().stream().filter(other -> other > score).distinct().count());
            assertThat(Double.parseDouble(server.ask("ZSCORE " + key + " " + ranked.get(rank).getKey()).text()))
                    .isEqualTo(ranked.get(rank).getValue());
        }
        int count = random.nextInt(100);
        assertThat(texts("ZRANDMEMBER " + key + " " + count))
                .hasSize(Math.min(count, members.size())).doesNotHaveDuplicates().isSubsetOf(members.keySet());
        large += members.size() > 1_000 ? 1 : 0;
    }

    private Map<String, Double> scanned(String key) {
        Map<String, Double> members = new HashMap<>();
        String cursor = "0";
        do {
            List<Frame> reply = server.ask("ZSCAN " + key + " " + cursor + " COUNT 50").items();
            cursor = reply.getFirst().text();
            List<Frame> pairs = reply.getLast().items();
            for (int i = 0; i < pairs.size(); i += 2) {
                assertThat(members.put(pairs.get(i).text(), Double.valueOf(pairs.get(i + 1).text()))).isNull();
            }
        } while (!cursor.equals("0"));
        return members;
    }

    @Test
    void commandsSeeALargeSortedSetAsASmallOne() {
        try (server) {
            for (int i = 0; i < OPERATIONS || large < LARGE_MIN; i++) {
                assertThat(i).as("operations until the values were large often enough").isLessThan(20 * OPERATIONS);
                operate();
            }
        }
    }
}
