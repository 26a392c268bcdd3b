package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import io.granary.slots.command.RowMemory;
import io.granary.slots.memory.MurmurHash;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The reducers COUNT_DISTINCT and COUNT_DISTINCTISH. They keep a hash of 64 bits for each value. The second one may be inexact in Redis;
 * here it has no reason to be.
 */
final class DistinctCount implements Reducer {

    private static final int FIRST_PLACES = 16;
    private static final long SEED = 0;

    private final int column;
    private final RowMemory memory;
    /** A table of hashes; 0 is a free place. At most half of the places are used. */
    private long[] places = new long[FIRST_PLACES];
    private int count;

    DistinctCount(int column, RowMemory memory) {
        this.column = column;
        this.memory = memory;
    }

    @Override
    public void add(Row row) {
        row.forEach(column, this::add);
    }

    private void add(Value value) {
        byte[] text = value.text().getBytes(StandardCharsets.ISO_8859_1);
        long hash = MurmurHash.of(MemorySegment.ofArray(text), 0, text.length, SEED) | 1;
        int place = place(places, hash);
        if (places[place] != 0) {
            return;
        }
        places[place] = hash;
        if (++count > places.length / 2) {
            memory.take((long) places.length * Long.BYTES);
            long[] grown = new long[2 * places.length];
            Arrays.stream(places).filter(each -> each != 0).forEach(each -> grown[place(grown, each)] = each);
            places = grown;
        }
    }

    /** The place of a hash, or the free one where it belongs. */
    private static int place(long[] table, long hash) {
        int at = (int) (hash >>> 32) & (table.length - 1);
        while (table[at] != 0 && table[at] != hash) {
            at = (at + 1) & (table.length - 1);
        }
        return at;
    }

    @Override
    public Value result() {
        return Value.of(count);
    }
}
