package io.granary.node.config;

import java.util.Optional;
import java.util.stream.IntStream;

/** Text that the JVM has decoded: arguments and variables. The JVM silently replaces bytes that are not UTF-8, which changes a password. */
public final class DecodedText {

    private static final char REPLACEMENT = 0xfffd;

    private DecodedText() {}

    public static boolean isDamaged(String text) {
        return text.indexOf(REPLACEMENT) >= 0;
    }

    /** Why a program must refuse these arguments. The reason does not quote the argument, which may be a password. */
    public static Optional<String> refusal(String... arguments) {
        return IntStream.range(0, arguments.length).filter(i -> isDamaged(arguments[i]))
                .mapToObj(i -> reason("argument " + (i + 1))).findFirst();
    }

    /** The error for a damaged text with this name. */
    public static String reason(String name) {
        return name + " is not valid UTF-8, or this machine has no locale for UTF-8";
    }
}
