package io.granary.persistence.rdb;

import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Data that Redis modules have added to an RDB. Each field states its own format, so the reader can skip the data without the
 * module.
 */
final class ModuleData {

    /** The form that ends the fields of a value. */
    static final int END = 0;
    private static final int SIGNED = 1;
    private static final int UNSIGNED = 2;
    private static final int FLOAT = 3;
    private static final int DOUBLE = 4;
    static final int STRING = 5;

    private static final String NAME_ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    private static final int NAME_CHARS = 9;
    private static final int SHOWN_CHARS_MAX = 128;
    /** A longer text in the data of a module is not read. */
    private static final int NAME_BYTES_MAX = 4096;
    private static final int VERSION_BITS = 10;

    /** The maximum number of metadata classes in Redis. */
    private static final int METADATA_CLASSES_MAX = 7;
    /** The length of a class name. A metadata class consists of this name, five bits for a version, and three flags. */
    private static final int METADATA_NAME_CHARS = 4;
    private static final int METADATA_NAME_SHIFT = 8;
    private static final int METADATA_MAY_BE_IGNORED = 1;

    /** A value type of a module consists of its name and a number that tells how the value is encoded. */
    private static final int ENCODING_MASK = (1 << VERSION_BITS) - 1;

    private static final String WITHOUT_KEYS = " delete such keys at their server, and fill them again in Granary";

    private ModuleData() {}

    /** The ID of a value type. */
    static long id(String name, int encoding) {
        long id = 0;
        for (int i = 0; i < NAME_CHARS; i++) {
            id = id << 6 | NAME_ALPHABET.indexOf(name.charAt(i));
        }
        return id << VERSION_BITS | encoding;
    }

    static String typeName(long id) {
        return name(id >>> VERSION_BITS, NAME_CHARS);
    }

    /** The number for {@link ValueFormat#read} that stands for a module's type with an ID. */
    static int rdbType(long id) {
        return RdbFormat.TYPE_MODULE | (int) (id & ENCODING_MASK) << Byte.SIZE;
    }

    /** The encoding in a number from {@link #rdbType}. */
    static int encoding(int rdbType) {
        return rdbType >>> Byte.SIZE;
    }

    /** Refuses a value whose encoding is higher than the newest one that this version reads. */
    static RdbException newer(String value, int encoding, int newest, RdbInput in) {
        return in.refusal("a " + value + " has the encoding " + encoding + " of a newer module, and this version reads encodings up to "
                + newest + ". Upgrade Granary, or" + WITHOUT_KEYS);
    }

    /** Refuses a value that would give wrong answers, because later versions of its module compute it in another way. */
    static RdbException older(String value, int encoding, String module, RdbInput in) {
        return in.refusal("a " + value + " has the encoding " + encoding + " of " + module + ", which this version cannot read. To move "
                + "the other keys," + WITHOUT_KEYS);
    }

    // -- fields whose form the reader knows

    private static void require(RdbInput in, int form) throws IOException {
        if (in.length() != form) {
            throw in.refusal("a value of a module has an unexpected field");
        }
    }

    static void string(RdbInput in, NativeBytes into) throws IOException {
        require(in, STRING);
        in.string(into);
    }

    static long unsigned(RdbInput in) throws IOException {
        require(in, UNSIGNED);
        return in.length();
    }

    /** Reads unsigned numbers to a part of an array. */
    static void unsigned(RdbInput in, long[] into, int from, int to) throws IOException {
        int next = from;
        while (next < to) {
            next += in.markedLengths(UNSIGNED, into, next, to);
            if (next < to) {
                into[next++] = unsigned(in);
            }
        }
    }

    static long signed(RdbInput in) throws IOException {
        require(in, SIGNED);
        return in.length();
    }

    static double decimal(RdbInput in) throws IOException {
        require(in, DOUBLE);
        return Double.longBitsToDouble(in.littleEndianLong());
    }

    /** Reads a string, and appends it to {@code into}. */
    static void appendString(RdbInput in, NativeBytes into) throws IOException {
        require(in, STRING);
        in.append(into);
    }

    static void unsigned(long value, RdbOutput out) throws IOException {
        out.length(UNSIGNED);
        out.length(value);
    }

    static void decimal(double value, RdbOutput out) throws IOException {
        out.length(DOUBLE);
        out.littleEndianLong(Double.doubleToRawLongBits(value));
    }

    // -- data of unknown modules

    /** Skips data that belong to no key, and returns what they are. */
    static ModuleNote skip(RdbInput in, NativeBytes scratch) throws IOException {
        long id = in.length();
        // the first field tells whether the data come before or after the keys
        unsigned(in);
        Beginning beginning = new Beginning();
        skipFields(in, scratch, beginning);
        return new ModuleNote(typeName(id), beginning.number, beginning.text);
    }

    /** Skips the value of a key. Its type was read already. */
    static void skipValue(RdbInput in, NativeBytes scratch) throws IOException {
        skipFields(in, scratch, null);
    }

    /** Skips the remaining fields of a damaged value, and returns the exception for it. */
    static RdbException damage(String reason, RdbInput in) throws IOException {
        try (NativeBytes scratch = new NativeBytes()) {
            skipValue(in, scratch);
            return in.damage(reason);
        } catch (RdbException _) {
            return in.refusal(reason);
        }
    }

    /** The first number and the first text of a module's data. */
    private static final class Beginning {
        private long number;
        private @Nullable String text;

        void add(long next) {
            number = number == 0 ? next : number;
        }

        void add(NativeBytes next) {
            if (text == null) {
                text = next.text(SHOWN_CHARS_MAX).replaceAll("\0$", "").replaceAll("[^ -~]", "?");
            }
        }
    }

    /**
     * Skips the metadata that modules have attached to a key, as Redis does without the module.
     *
     * @throws RdbException if a module does not allow this
     */
    static void skipMetadata(RdbInput in, NativeBytes scratch) throws IOException {
        long classes = in.length(METADATA_CLASSES_MAX, "the number of classes of metadata");
        for (int i = 0; i < classes; i++) {
            int spec = in.littleEndianInt();
            if ((spec & METADATA_MAY_BE_IGNORED) == 0) {
                throw in.refusal("a key has metadata of the module class '"
                        + name(spec >>> METADATA_NAME_SHIFT, METADATA_NAME_CHARS) + "', which this version does not have");
            }
            skipFields(in, scratch, null);
        }
    }

    private static void skipFields(RdbInput in, NativeBytes scratch, @Nullable Beginning beginning) throws IOException {
        while (true) {
            long form = in.length();
            if (form == END) {
                return;
            }
            if (form == STRING) {
                in.skipString(scratch, NAME_BYTES_MAX);
                if (beginning != null) {
                    beginning.add(scratch);
                }
                continue;
            }
            long number = number(form, in);
            if (beginning != null) {
                beginning.add(number);
            }
        }
    }

    private static long number(long form, RdbInput in) throws IOException {
        if (form == SIGNED || form == UNSIGNED) {
            return in.length();
        } else if (form == FLOAT) {
            return in.littleEndianInt();
        } else if (form == DOUBLE) {
            return in.littleEndianLong();
        }
        throw in.refusal("no field of a module has the form " + Long.toUnsignedString(form));
    }

    /** Decodes a name from a number, which contains six bits for each character. */
    private static String name(long packed, int chars) {
        StringBuilder name = new StringBuilder();
        for (int i = chars - 1; i >= 0; i--) {
            name.append(NAME_ALPHABET.charAt((int) (packed >>> 6 * i) & 0x3F));
        }
        return name.toString();
    }
}
