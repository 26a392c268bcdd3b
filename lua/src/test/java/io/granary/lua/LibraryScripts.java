package io.granary.lua;

import java.util.Random;

/** Makes random scripts that call cjson, cmsgpack and struct, with arguments of which some are wrong. */
final class LibraryScripts {

    private static final String HELPERS = """
            local function hex(s) return type(s) == 'string' and s:gsub('.', function(c) return ('%02x'):format(c:byte()) end) or s end
            local function shown(...)
                local r = {}
                for i = 1, select('#', ...) do
                    local v = select(i, ...)
                    r[i] = type(v) == 'table' and hex(select(2, pcall(cjson.encode, v))) or tostring(hex(v))
                end
                return table.concat(r, ' ')
            end
            """;

    private static final String[] NUMBERS = {"0", "1", "2", "3", "-1", "-0.0", "0.5", "7", "127", "128", "-32", "-33", "255", "256",
        "65536", "1e15", "2^53", "2^31", "-2^31", "2^32", "-2^63", "2^63", "2^64", "1e300", "0.1", "1e-5", "1/0", "0/0", "123456.789"};
    private static final String[] STRINGS = {"''", "'a'", "'12'", "'a\\0b'", "'\\255\\128'", "'\"/\\\\\\n'", "('x'):rep(40)", "'key'"};
    private static final String[] OTHERS = {"nil", "true", "false", "cjson.null", "hex"};

    private static final String[] JSON = {"{", "}", "[", "]", ",", ":", "\"a\"", "\"b\\\\n\"", "\"\\\\u00e9\"",
            "\"\\\\ud83d\\\\ude00\"", "1",
        "-2.5e3", "true", "false", "null", " ", "01", "nan", "0x1f", "\"", "\\\\", "\\0", "x", "-", "1e"};
    private static final String[] OPTIONS = {"b", "B", "h", "H", "l", "L", "i", "I", "i1", "I3", "i7", "i8", "f", "d", "s", "c", "c0", "c2",
        "x", " ", "<", ">", "!", "!2", "!4", "T"};

    private final Random random;

    LibraryScripts(long seed) {
        random = new Random(seed);
    }

    /** The next script. It returns one text. */
    String next() {
        String call = switch (random.nextInt(6)) {
            case 0 -> "cjson.encode, " + value(3);
            case 1 -> "cjson.decode, '" + json(3) + "'";
            case 2 -> "cjson.decode, '" + several(JSON, 8) + "'";
            case 3 -> "cmsgpack.pack, " + value(3) + ", " + value(1);
            case 4 -> "cmsgpack.unpack, '" + bytes() + "'";
            default -> struct();
        };
        return HELPERS + "return shown(pcall(" + call + "))";
    }

    private String pick(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private String several(String[] choices, int most) {
        StringBuilder text = new StringBuilder();
        for (int i = random.nextInt(most + 1); i > 0; i--) {
            text.append(pick(choices));
        }
        return text.toString();
    }

    private String value(int depth) {
        if (depth == 0 || random.nextInt(3) == 0) {
            return random.nextInt(8) == 0 ? pick(OTHERS) : random.nextBoolean() ? pick(NUMBERS) : pick(STRINGS);
        }
        StringBuilder table = new StringBuilder("{");
        boolean list = random.nextBoolean();
        for (int i = random.nextInt(7); i > 0; i--) {
            String key = random.nextInt(10) == 0 ? pick("1.5", "0", "-1", "true", "20") : pick("'a'", "'bc'", "'key'", "1", "2", "3");
            table.append(list ? "" : "[" + key + "] = ").append(value(depth - 1)).append(", ");
        }
        return table.append('}').toString();
    }

    private String json(int depth) {
        if (depth == 0 || random.nextInt(3) == 0) {
            return JSON[6 + random.nextInt(9)];
        }
        boolean object = random.nextBoolean();
        StringBuilder text = new StringBuilder(object ? "{" : "[");
        for (int i = random.nextInt(7); i > 0; i--) {
            text.append(object ? "\"" + "kqxz".charAt(random.nextInt(4)) + i + "\":" : "").append(json(depth - 1)).append(i > 1 ? "," : "");
        }
        return text.append(object ? '}' : ']').toString();
    }

    /** Bytes that begin with a type which has some behind it. */
    private String bytes() {
        StringBuilder text = new StringBuilder();
        for (int i = random.nextInt(4) + 1; i > 0; i--) {
            text.append('\\').append(random.nextInt(256));
            for (int more = random.nextInt(9); more > 0; more--) {
                text.append('\\').append(random.nextInt(4) == 0 ? random.nextInt(256) : random.nextInt(4));
            }
        }
        return text.toString();
    }

    private String struct() {
        String format = several(OPTIONS, 5);
        StringBuilder call = new StringBuilder("struct.pack, '").append(format).append('\'');
        for (int i = random.nextInt(6); i > 0; i--) {
            call.append(", ").append(random.nextInt(3) == 0 ? pick(STRINGS) : pick(NUMBERS));
        }
        // C does not define the length of a string after a float above 2^64
        String unpacked = format.matches(".*[fd].*") ? format.replace("c0", "c1") : format;
        return random.nextBoolean() ? call.toString() : "struct.unpack, '" + unpacked + "', '" + bytes() + bytes() + "'";
    }
}
