package io.granary.slots.list;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.InProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Commands on lists that grow beyond a packed value and shrink again, in random order, compared with lists of Java. */
@Tag("seeded")
@Tag("system")
class LargeListTest {

    private static final List<String> KEYS = List.of("a", "b", "c");
    private static final int OPERATIONS = 4_000;
    private static final int LARGE_MIN = Tier.size(15, 50);

    private final InProcess server = new InProcess(false, 0);
    private final Random random = new Random(Seeds.first());
    private final TreeMap<String, List<String>> model = new TreeMap<>();
    private int large;

    private String key() {
        return KEYS.get(random.nextInt(KEYS.size()));
    }

    /** Few different ones, so that LREM and LPOS find some; now and then one that is larger than a node. */
    private String element() {
        int number = random.nextInt(300);
        return number % 2 == 0 ? Integer.toString(number) : number == 77 ? "long".repeat(3_000) : "element:" + number;
    }

    private List<String> elements(int count) {
        return IntStream.range(0, count).mapToObj(_ -> element()).toList();
    }

    private String ask(String request) {
        return server.ask(request).text();
    }

    private List<String> texts(String request) {
        Frame reply = server.ask(request);
        return reply instanceof Frame.Null ? List.of() : reply.items().stream().map(Frame::text).toList();
    }

    private void operate() {
        String key = key();
        List<String> list = new ArrayList<>(model.getOrDefault(key, List.of()));
        boolean growing = random.nextInt(6_000) > list.size();
        switch (random.nextInt(10)) {
            case 0, 1, 2 -> push(key, list, growing ? 200 : 5);
            case 3 -> pop(key, list, growing ? 50 : 1_000);
            case 4 -> insert(key, list);
            case 5 -> set(key, list);
            case 6 -> remove(key, list);
            case 7 -> trim(key, list);
            case 8 -> rename(key);
            default -> read(key, list);
        }
    }

    private void put(String key, List<String> list) {
        if (list.isEmpty()) {
            model.remove(key);
        } else {
            model.put(key, list);
        }
        assertThat(ask("LLEN " + key)).isEqualTo(Integer.toString(list.size()));
    }

    private void push(String key, List<String> list, int most) {
        List<String> added = elements(1 + random.nextInt(most));
        boolean left = random.nextBoolean();
        ask((left ? "LPUSH " : "RPUSH ") + key + " " + String.join(" ", added));
        list.addAll(left ? 0 : list.size(), left ? added.reversed() : added);
        put(key, list);
    }

    private void pop(String key, List<String> list, int most) {
        int count = Math.min(1 + random.nextInt(most), list.size());
        boolean left = random.nextBoolean();
        List<String> popped = left ? list.subList(0, count) : list.subList(list.size() - count, list.size());
        assertThat(texts((left ? "LPOP " : "RPOP ") + key + " " + count)).isEqualTo(left ? popped : popped.reversed());
        popped.clear();
        put(key, list);
    }

    private void insert(String key, List<String> list) {
        String pivot = element();
        String added = element();
        int at = list.indexOf(pivot);
        String length = ask("LINSERT " + key + " BEFORE " + pivot + " " + added);
        if (at >= 0) {
            list.add(at, added);
            put(key, list);
        }
        assertThat(length).isEqualTo(Integer.toString(at >= 0 ? list.size() : list.isEmpty() ? 0 : -1));
    }

    private void set(String key, List<String> list) {
        if (!list.isEmpty()) {
            int index = random.nextInt(list.size());
            list.set(index, element());
            assertThat(ask("LSET " + key + " " + index + " " + list.get(index))).isEqualTo("OK");
            put(key, list);
        }
    }

    private void remove(String key, List<String> list) {
        String element = element();
        int before = list.size();
        for (int i = 0; i < 3; i++) {
            list.remove(element);
        }
        assertThat(ask("LREM " + key + " 3 " + element)).isEqualTo(Integer.toString(before - list.size()));
        put(key, list);
    }

    private void trim(String key, List<String> list) {
        if (random.nextInt(5) == 0 && !list.isEmpty()) {
            int first = random.nextInt(list.size());
            int last = first + random.nextInt(list.size() - first);
            ask("LTRIM " + key + " " + first + " " + last);
            put(key, new ArrayList<>(list.subList(first, last + 1)));
        }
    }

    private void rename(String key) {
        String target = key();
        if (!target.equals(key) && model.containsKey(key)) {
            ask("COPY " + key + " " + target + " REPLACE");
            model.put(target, new ArrayList<>(model.get(key)));
        }
    }

    private void read(String key, List<String> list) {
        assertThat(texts("LRANGE " + key + " 0 -1")).isEqualTo(list);
        String element = element();
        int last = list.lastIndexOf(element);
        assertThat(texts("LPOS " + key + " " + element + " RANK -1 COUNT 1"))
                .isEqualTo(last < 0 ? List.of() : List.of(Integer.toString(last)));
        if (!list.isEmpty()) {
            int index = random.nextInt(list.size());
            assertThat(ask("LINDEX " + key + " " + index)).isEqualTo(list.get(index));
        }
        large += list.size() > 1_000 ? 1 : 0;
    }

    @Test
    void commandsSeeALargeListAsASmallOne() {
        try (server) {
            for (int i = 0; i < OPERATIONS || large < LARGE_MIN; i++) {
                assertThat(i).as("operations until the values were large often enough").isLessThan(20 * OPERATIONS);
                operate();
            }
        }
    }
}
