package io.granary.tools.compare;

import io.granary.slots.SlotSet;
import io.granary.tools.client.Address;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The first keys of a kind that a comparison has found, and the slots of all of them. For any thread. */
public final class NamedKeys {

    /** A key that is not equal at two nodes. */
    public record Entry(Key key, Verdict verdict, Address source, Address copy) {}

    private record Place(Key key, Address copy) {}

    private final int limit;
    private final Map<Place, Entry> entries = new LinkedHashMap<>();
    private final BitSet slots = new BitSet();
    private boolean more;

    NamedKeys(int limit) {
        this.limit = limit;
    }

    /** A key may come twice, because both nodes list it. */
    synchronized void add(Entry entry) {
        slots.set(entry.key().slot());
        Place place = new Place(entry.key(), entry.copy());
        if (entries.size() < limit) {
            entries.putIfAbsent(place, entry);
        } else {
            more |= !entries.containsKey(place);
        }
    }

    public synchronized List<Entry> entries() {
        return entries.values().stream()
                .sorted(Comparator.comparingInt((Entry entry) -> entry.key().slot()).thenComparing(entry -> entry.key().name())).toList();
    }

    /** Whether there are further keys beside the entries. */
    public synchronized boolean hasMore() {
        return more;
    }

    public synchronized SlotSet slots() {
        return SlotSet.of(slots);
    }
}
