package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.Label;
import io.granary.resp.ReplyWriter;
import java.math.BigDecimal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The parts of replies that several commands share. */
final class SeriesReply {

    /** From here on, all doubles are integers. */
    private static final double WHOLE_FROM = 0x1p52;

    /** From here on, {@link Double#toString} writes an exponent. */
    private static final double EXPONENT_FROM = 1e7;

    private SeriesReply() {}

    /** Writes at most {@code count} rows. */
    static void rows(ReplyWriter reply, Rows rows, long count) {
        long mark = reply.buffer().mark();
        long written = 0;
        for (; written < count && rows.next(); written++) {
            row(reply, rows);
        }
        reply.arrayBefore(mark, written);
    }

    static void row(ReplyWriter reply, Rows rows) {
        reply.array(1L + rows.columns());
        reply.integer(rows.timestamp());
        for (int column = 0; column < rows.columns(); column++) {
            value(reply, rows.value(column));
        }
    }

    static void sample(ReplyWriter reply, long timestamp, double value) {
        reply.array(2);
        reply.integer(timestamp);
        value(reply, value);
    }

    static void value(ReplyWriter reply, double value) {
        if (reply.resp3()) {
            reply.dbl(value);
        } else {
            reply.status(text(value));
        }
    }

    /** The shortest digits that identify a value. Numbers below 1, and huge ones that end with a zero, have an exponent: 2.5E-1. */
    static String text(double value) {
        double size = Math.abs(value);
        if (size < WHOLE_FROM && size == Math.rint(size)) {
            return Double.compare(value, -0.0) == 0 ? "-0" : Long.toString((long) value);
        }
        if (!Double.isFinite(value) || (size >= 1 && size < EXPONENT_FROM)) {
            return Double.toString(value);
        }
        // Java writes at least two digits, also where one is enough
        BigDecimal decimal = new BigDecimal(size == Double.MIN_VALUE ? "5E-324" : Double.toString(size)).stripTrailingZeros();
        String sign = value < 0 ? "-" : "";
        if (size >= 1 && decimal.scale() >= 0) {
            return sign + decimal.toPlainString();
        }
        String digits = decimal.unscaledValue().toString();
        return sign + digits.charAt(0) + (digits.length() > 1 ? "." : "") + digits.substring(1) + "E"
                + (digits.length() - 1 - decimal.scale());
    }

    /** Begins pairs that are arrays of their own in RESP2. */
    static void pairs(ReplyWriter reply, long count) {
        if (reply.resp3()) {
            reply.map(count);
        } else {
            reply.array(count);
        }
    }

    static void labels(ReplyWriter reply, List<Label> labels) {
        pairs(reply, labels.size());
        labels.forEach(label -> label(reply, label.name(), label.value()));
    }

    static void label(ReplyWriter reply, String name, @Nullable String value) {
        if (!reply.resp3()) {
            reply.array(2);
        }
        bulk(reply, name);
        bulk(reply, value);
    }

    /** Begins the entry of a key with so many fields. In RESP3, it is a pair of a map. */
    static void entry(ReplyWriter reply, String key, int fields) {
        if (!reply.resp3()) {
            reply.array(1L + fields);
        }
        bulk(reply, key);
        if (reply.resp3()) {
            reply.array(fields);
        }
    }

    static void bulk(ReplyWriter reply, @Nullable String text) {
        if (text == null) {
            reply.nullBulk();
        } else {
            reply.bulk(text);
        }
    }
}
