package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The documents of a shop, in the order of their keys. {@code name} is not SORTABLE; {@code colour} is no field of the schema. */
final class Shop implements Documents {

    private static final List<String> SCHEMA = List.of("kind", "price", "name");

    private final List<Map<String, Value>> documents;
    private int next;

    private Shop(List<Map<String, Value>> documents) {
        this.documents = documents;
    }

    /** Six things. One of them has no price. */
    static Shop open() {
        return new Shop(List.of(
                thing("kind", "Fruit", "name", "apple", "price", 2, "colour", "red"),
                thing("kind", "Fruit", "name", "pear", "price", 3),
                thing("kind", "Tool", "name", "hammer", "price", 20),
                thing("kind", "Tool", "name", "saw"),
                thing("kind", "Fruit", "name", "melon", "price", 3),
                thing("kind", "Tool", "name", "drill", "price", 90)));
    }

    /** Many things of the kinds 0 to 9, whose prices fall. */
    static Shop ofSize(int count) {
        return new Shop(java.util.stream.IntStream.range(0, count)
                .mapToObj(i -> thing("kind", "" + i % 10, "name", "n" + i, "price", count - i)).toList());
    }

    private static Map<String, Value> thing(Object... fields) {
        Map<String, Value> thing = new LinkedHashMap<>();
        for (int i = 0; i < fields.length; i += 2) {
            thing.put((String) fields[i], fields[i + 1] instanceof Integer number ? Value.of(number) : Value.of((String) fields[i + 1]));
        }
        return thing;
    }

    @Override
    public void refresh(long nowMs) {}

    @Override
    public int count() {
        return documents.size();
    }

    @Override
    public long bytes() {
        return 0;
    }

    @Override
    public int next() {
        return next < documents.size() ? next++ : END;
    }

    @Override
    public boolean areHashes() {
        return true;
    }

    @Override
    public List<String> computed() {
        return List.of();
    }

    @Override
    public boolean isKnown(String name) {
        return SCHEMA.contains(name) || name.equals(KEY);
    }

    @Override
    public boolean isSortable(String name) {
        return isKnown(name) && !name.equals("name");
    }

    @Override
    public Value sortKey(int document, String name) {
        return field(document, name) instanceof Value.Text(String text)
                ? Value.of(text.toLowerCase(java.util.Locale.ROOT)) : field(document, name);
    }

    @Override
    public Value field(int document, String name) {
        return name.equals(KEY) ? Value.of("thing:" + document) : documents.get(document).get(name);
    }

    @Override
    public Map<String, Value> all(int document) {
        return documents.get(document);
    }
}
