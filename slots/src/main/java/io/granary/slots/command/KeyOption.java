package io.granary.slots.command;

import io.granary.resp.Request;
import java.util.List;

/**
 * An option that keys follow, such as STORE or STREAMS. A search for the keyword is not enough, because a key, a consumer or a password
 * may have the same name. So this class steps from option to option. The {@link KeyFinder} and the body of a command both ask it for the
 * keys, and therefore cannot disagree.
 *
 * @param keywords the names of the option
 * @param withOneValue the other options of the command that take one value
 * @param withTwoValues the other options that take two values
 */
public record KeyOption(List<String> keywords, List<String> withOneValue, List<String> withTwoValues) {

    /**
     * The argument after the first such option; 0 if there is no such option. It is the end of the request if nothing follows the keyword.
     *
     * @param from the argument where the options begin
     */
    public int first(Request request, int from) {
        for (int i = from; i < request.count(); i += 1 + values(request, i)) {
            if (isKeyword(request, i)) {
                return i + 1;
            }
        }
        return 0;
    }

    /** The key of the last such option, for an option with one key; 0 if there is none. */
    public int last(Request request, int from) {
        int last = 0;
        for (int key = first(request, from); key > 0 && key < request.count(); key = first(request, key + 1)) {
            last = key;
        }
        return last;
    }

    /** Whether an argument is spelled like this option. */
    public boolean isKeyword(Request request, int argument) {
        return isAny(keywords, request, argument);
    }

    private int values(Request request, int option) {
        return isAny(withOneValue, request, option) ? 1 : isAny(withTwoValues, request, option) ? 2 : 0;
    }

    private static boolean isAny(List<String> words, Request request, int argument) {
        for (int i = 0; i < words.size(); i++) {
            if (request.is(argument, words.get(i))) {
                return true;
            }
        }
        return false;
    }
}
