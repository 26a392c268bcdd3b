package io.granary.slots.tree;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/** A {@link FieldTree} of a hash or a set, beside a map. */
final class FieldTreeModel extends TreeModel {

    private record Field(String value, long expiryMs) {}

    private final boolean values;
    private final int names;
    private final FieldTree tree;
    private final FieldEntry read;
    private final Map<String, Field> fields = new HashMap<>();
    private long nowMs = 1_000_000;

    // A scan that goes on while the value changes: what has been there all the time, and what was returned.
    private long cursor;
    private Set<String> always = new HashSet<>();
    private Set<String> seen = new HashSet<>();
    private int scans;

    FieldTreeModel(TestSlot slot, Random random, TreeKind kind, FieldHash hash, int names) {
        super(slot, random, hash);
        this.values = kind == TreeKind.HASH;
        this.names = names;
        this.tree = new FieldTree(slot.memory, kind, hash);
        this.read = new FieldEntry(slot.memory.segment(), values ? 3 : 2);
        this.head = tree.create(slot);
    }

    @Override
    void operate(boolean growing) {
        tree.open(slot, head);
        int dice = random.nextInt(100);
        String name = name(names);
        if (dice < (growing ? 60 : 20)) {
            put(name);
        } else if (dice < 80) {
            remove(name);
        } else if (dice < 84) {
            removeRandom();
        } else if (dice < 90) {
            changeExpiry(name);
        } else if (dice < 91) {
            expire();
        } else if (dice < 95) {
            scan();
        } else {
            find(name);
        }
        assertThat(tree.size()).isEqualTo(fields.size());
    }

    private void put(String name) {
        boolean isNew = !fields.containsKey(name);
        if (values) {
            String value = value();
            long expiryMs = random.nextInt(4) == 0 ? nowMs + random.nextInt(100_000) : -1;
            assertThat(tree.put(bytes(name), 0, name.length(), bytes(value), 0, value.length(), expiryMs)).isEqualTo(isNew);
            fields.put(name, new Field(value, expiryMs));
        } else {
            assertThat(tree.add(bytes(name), 0, name.length())).isEqualTo(isNew);
            fields.putIfAbsent(name, new Field("", -1));
        }
    }

    private void forget(String name) {
        fields.remove(name);
        always.remove(name);
    }

    private void remove(String name) {
        assertThat(tree.remove(bytes(name), 0, name.length())).isEqualTo(fields.containsKey(name));
        forget(name);
    }

    private void removeRandom() {
        if (!fields.isEmpty()) {
            tree.at(random.nextLong(tree.size()));
            String name = field(tree.entry());
            assertThat(fields).containsKey(name);
            tree.remove();
            forget(name);
        }
    }

    private void changeExpiry(String name) {
        if (find(name)) {
            long expiryMs = random.nextInt(3) == 0 ? -1 : nowMs + random.nextInt(100_000);
            tree.setExpiry(expiryMs);
            assertThat(tree.entry().expiryMs()).isEqualTo(expiryMs);
            fields.put(name, new Field(fields.get(name).value, expiryMs));
        }
    }

    private void expire() {
        nowMs += random.nextInt(4_000);
        int max = 1 + random.nextInt(50);
        int expired = tree.expire(nowMs, max, entry -> {
            assertThat(entry.expiryMs()).isBetween(0L, nowMs - 1);
            forget(field(entry));
        });
        if (expired < max) {
            assertThat(fields.values()).noneMatch(field -> field.expiryMs >= 0 && field.expiryMs < nowMs - 1_000);
        }
    }

    private void scan() {
        if (cursor == 0) {
            always = new HashSet<>(fields.keySet());
            seen = new HashSet<>();
        }
        cursor = tree.scan(cursor, 1, entry -> {
            assertThat(fields).containsKey(field(entry));
            assertThat(seen.add(field(entry)) || !always.contains(field(entry))).isTrue();
        });
        if (cursor == 0) {
            assertThat(seen.containsAll(always)).isTrue();
            scans++;
        }
    }

    private boolean find(String name) {
        boolean found = tree.find(bytes(name), 0, name.length());
        assertThat(found).isEqualTo(fields.containsKey(name));
        if (found) {
            assertThat(fields).containsEntry(field(tree.entry()), content(tree.entry()));
        }
        return found;
    }

    private static String field(FieldEntry entry) {
        return text(entry.memory(), entry.fieldOffset(), entry.fieldLength());
    }

    private Field content(FieldEntry entry) {
        return values
                ? new Field(text(entry.memory(), entry.valueOffset(), entry.valueLength()), entry.expiryMs())
                : new Field("", entry.expiryMs());
    }

    @Override
    void addNumbered(int number, int rank) {
        tree.open(slot, head);
        String name = numberedName(number).repeat(7);
        Field field = new Field(values ? "v" : "", number % 5 == 1 ? -1 : nowMs + random.nextInt(100_000_000));
        assertThat(tree.put(bytes(name), 0, name.length(), bytes(field.value), 0, field.value.length(), field.expiryMs)).isTrue();
        fields.put(name, field);
    }

    @Override
    void removeNumbered(int number, int rank) {
        tree.open(slot, head);
        remove(numberedName(number).repeat(7));
    }

    @Override
    int numberedPerLeaf() {
        return 4;
    }

    @Override
    void compare() {
        tree.open(slot, head);
        Map<String, Field> found = new HashMap<>();
        for (tree.rewind(); tree.next();) {
            assertThat(found.put(field(tree.entry()), content(tree.entry()))).isNull();
        }
        assertThat(found).isEqualTo(fields);
        assertThat(tree.head().expiring()).isEqualTo(fields.values().stream().filter(field -> field.expiryMs >= 0).count());
        assertThat(tree.head().bytes()).isEqualTo(slot.bytes);
    }

    @Override
    void end() {
        assertThat(scans).isPositive();
    }

    @Override
    Object copy() {
        return new HashMap<>(fields);
    }

    @Override
    Object empty() {
        return new HashMap<String, Field>();
    }

    @Override
    @SuppressWarnings("unchecked")
    void collect(Object into, long leaf, long elements) {
        int count = 0;
        for (read.enter(leaf); read.next(); count++) {
            assertThat(((Map<String, Field>) into).put(field(read), content(read))).isNull();
        }
        assertThat(count).isEqualTo(elements);
    }
}
