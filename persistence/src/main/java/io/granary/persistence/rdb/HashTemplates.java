package io.granary.persistence.rdb;

import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The templates of an RDB from Redis 8.10 or later: the names of fields that many hashes have in common. The hashes refer to a template
 * by its number. Each template is a listpack of the names.
 */
final class HashTemplates implements AutoCloseable {

    /** How a payload contains the names of its only hash. */
    private static final int NAMES_AS_LISTPACK = 0;
    private static final int NAMES_ONE_BY_ONE = 1;

    private final Map<Long, NativeBytes> numbered = new HashMap<>();
    private final List<NativeBytes> all = new ArrayList<>();

    /** Reads a template that hashes refer to. */
    void read(RdbInput in) throws IOException {
        long number = in.length();
        if (numbered.put(number, names(in)) != null) {
            throw in.refusal("this RDB has the template " + number + " twice");
        }
    }

    /** Reads the template of a payload, which contains a single hash. */
    NativeBytes readOnly(RdbInput in) throws IOException {
        long form = in.length(NAMES_ONE_BY_ONE, "the form of a template");
        if (form != NAMES_AS_LISTPACK) {
            return names(in);
        }
        NativeBytes names = added();
        if (!in.readsListpack(names)) {
            throw in.refusal("a listpack is damaged");
        }
        return names;
    }

    /** The names of the fields of a template. */
    NativeBytes get(long number, RdbInput in) throws IOException {
        NativeBytes names = numbered.get(number);
        if (names == null) {
            throw in.refusal("a hash refers to the missing template " + number);
        }
        return names;
    }

    private NativeBytes names(RdbInput in) throws IOException {
        long count = in.length(Integer.MAX_VALUE, "a number of fields");
        NativeBytes names = added();
        ListpackBuilder builder = new ListpackBuilder(names);
        in.elements(builder, count);
        builder.end();
        return names;
    }

    private NativeBytes added() {
        NativeBytes names = new NativeBytes();
        all.add(names);
        return names;
    }

    @Override
    public void close() {
        all.forEach(NativeBytes::close);
        all.clear();
        numbered.clear();
    }
}
