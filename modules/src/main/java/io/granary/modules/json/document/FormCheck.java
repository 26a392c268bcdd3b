package io.granary.modules.json.document;

/**
 * Checks the binary form of a document that another node has sent. In a valid document, no length points outside of its
 * container, and all strings are UTF-8. The names of members may be any bytes: see {@link TextParser#parse}.
 */
public final class FormCheck {

    private final Document document;

    private FormCheck(Document document) {
        this.document = document;
    }

    /** Whether the document has all bytes that its root announces. The parts of a large document arrive one after the other. */
    public static boolean isComplete(Document document) {
        return document.isWithin(0, document.length());
    }

    /** Whether the bytes are exactly one value. */
    public static boolean isValid(Document document) {
        return new FormCheck(document).value(0, document.length(), 0) == document.length();
    }

    /** The position after a valid value that ends before a position, or -1. */
    private long value(long at, long limit, int depth) {
        if (!document.isWithin(at, limit)) {
            return -1;
        }
        long end = document.end(at);
        boolean valid = switch (document.type(at)) {
            case NULL, BOOLEAN, INTEGER -> true;
            case NUMBER -> Double.isFinite(document.number(at));
            case STRING -> document.isUtf8(at);
            case ARRAY -> depth < Form.DEPTH_MAX
                    && (document.hasShortNumbers(at) ? document.areShortNumbersValid(at) : elements(at, end, depth + 1));
            case OBJECT -> depth < Form.DEPTH_MAX && members(at, end, depth + 1);
        };
        return valid ? end : -1;
    }

    private boolean elements(long at, long end, int depth) {
        long count = 0;
        for (long next = document.first(at); next < end; count++) {
            next = value(next, end, depth);
            if (next < 0) {
                return false;
            }
        }
        return count == document.count(at);
    }

    private boolean members(long at, long end, int depth) {
        long count = 0;
        for (long next = document.first(at); next < end; count++) {
            if (!document.isWithin(next, end) || document.type(next) != JsonType.STRING) {
                return false;
            }
            next = value(document.end(next), end, depth);
            if (next < 0) {
                return false;
            }
        }
        return count == document.count(at);
    }
}
