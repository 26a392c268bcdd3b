package io.granary.lua.library;

import io.granary.lua.Call;
import io.granary.lua.JavaFunction;
import io.granary.lua.LuaString;
import io.granary.lua.Operations;
import io.granary.lua.Results;

/** {@code find}, {@code match} and {@code gmatch}. */
final class PatternFunctions {

    private static final String SPECIAL = "^$*+?.([%-";

    private PatternFunctions() {}

    static Object find(Call call) {
        return search(call, true);
    }

    static Object match(Call call) {
        return search(call, false);
    }

    private static Object search(Call call, boolean find) {
        LuaString text = call.string(1);
        LuaString pattern = call.string(2);
        int start = (int) Math.min(Math.max(StringLibrary.position(call.integer(3, 1), text.length()) - 1, 0), text.length());
        if (find && (Operations.isTrue(call.get(4)) || isPlain(pattern))) {
            int found = indexOf(call, text.bytes(), pattern.bytes(), start);
            return found < 0 ? null : Results.of((double) (found + 1), (double) (found + pattern.length()));
        }
        boolean anchored = pattern.length() > 0 && pattern.at(0) == '^';
        Pattern matcher = new Pattern(call, text, pattern);
        for (int at = start; at <= text.length(); at++) {
            int end = matcher.matchAt(at, anchored ? 1 : 0);
            if (end >= 0) {
                return find ? found(matcher, at, end) : matcher.captures(at, end);
            }
            if (anchored) {
                break;
            }
        }
        return null;
    }

    private static boolean isPlain(LuaString pattern) {
        for (int i = 0; i < pattern.length() && pattern.at(i) != 0; i++) {
            if (SPECIAL.indexOf(pattern.at(i)) >= 0) {
                return false;
            }
        }
        return true;
    }

    private static int indexOf(Call call, byte[] text, byte[] wanted, int start) {
        for (int at = start; at <= text.length - wanted.length; at++) {
            int matching = 0;
            while (matching < wanted.length && text[at + matching] == wanted[matching]) {
                matching++;
            }
            if (matching == wanted.length) {
                return at;
            }
            if ((at & 0xff) == 0xff) {
                call.state.work(1);
            }
        }
        return -1;
    }

    private static Object found(Pattern matcher, int start, int end) {
        if (matcher.captureCount() == 0) {
            return Results.of((double) (start + 1), (double) end);
        }
        Object[] captures = matcher.captureList(start, end);
        Object[] results = new Object[captures.length + 2];
        results[0] = (double) (start + 1);
        results[1] = (double) end;
        System.arraycopy(captures, 0, results, 2, captures.length);
        return Results.of(results);
    }

    static Object matches(Call call) {
        return new JavaFunction(new Matches(call.string(1), call.string(2)));
    }

    /** The iterator of {@code gmatch}. */
    private static final class Matches implements JavaFunction.Body {

        private final LuaString text;
        private final LuaString pattern;
        private int next;

        Matches(LuaString text, LuaString pattern) {
            this.text = text;
            this.pattern = pattern;
        }

        @Override
        public Object run(Call call) {
            Pattern matcher = new Pattern(call, text, pattern);
            for (int at = next; at <= text.length(); at++) {
                int end = matcher.matchAt(at, 0);
                if (end >= 0) {
                    next = end == at ? end + 1 : end;
                    return matcher.captures(at, end);
                }
            }
            return Results.none();
        }
    }
}
