package io.granary.node.info;

import io.granary.node.system.FixedPoint;
import io.granary.node.system.HumanBytes;

/** Takes the fields of INFO, section by section: as text for clients, or one by one for metrics. */
public interface InfoWriter {

    /** The index of the database that the reader has selected; -1 if the reader is no client. */
    default int database() {
        return -1;
    }

    /** Decides about the fields that describe the keys or the name of a user. */
    default StatisticsReader reader() {
        return StatisticsReader.OPERATOR;
    }

    /** Begins a section. */
    void heading(String name);

    InfoWriter field(String name, String value);

    /** A field of several numbers and words, {@code name:key=value,key=value}. */
    InfoWriter parts(String name, Part... parts);

    /** One of several things that a field says. */
    record Part(String key, String value) {

        public static Part of(String key, String value) {
            return new Part(key, value);
        }

        public static Part of(String key, long value) {
            return new Part(key, Long.toString(value));
        }

        @Override
        public String toString() {
            return key + "=" + value;
        }
    }

    default InfoWriter field(String name, long value) {
        return field(name, Long.toString(value));
    }

    default InfoWriter field(String name, boolean value) {
        return field(name, value ? 1 : 0);
    }

    /** A number with so many digits behind the point. */
    default InfoWriter decimal(String name, double value, int digits) {
        return field(name, FixedPoint.of(value, digits));
    }

    /** Writes a size in bytes, and a second field with the size in a readable unit. */
    default InfoWriter size(String name, long bytes) {
        return field(name, bytes).field(name + "_human", HumanBytes.of(bytes));
    }
}
