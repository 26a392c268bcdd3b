package io.granary.modules.json;

import io.granary.modules.json.document.DocumentBuilder;
import io.granary.modules.json.document.TextParser;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import io.granary.slots.packed.NativeBytes;

/** One or more arguments with JSON text, as values in binary form one after the other. A call uses one instance at a time. */
final class JsonArguments implements AutoCloseable {

    /** The buffer of a call for its arguments. */
    private static final int BUFFER = 0;

    private final NativeBytes bytes;
    private final DocumentBuilder builder;

    /** Parses the arguments from {@code first} up to, but not including, {@code end}. */
    JsonArguments(SlotCall call, int first, int end) {
        bytes = call.buffer(BUFFER);
        builder = new DocumentBuilder(bytes);
        boolean stored = call.settings().streamed();
        for (int i = first; i < end; i++) {
            TextParser.parse(call.request().bytes(), call.request().offset(i), call.request().length(i), stored, builder);
        }
    }

    NativeBytes bytes() {
        return bytes;
    }

    long count() {
        return builder.values();
    }

    /** The most arrays and objects within each other. */
    int depth() {
        return builder.depthReached();
    }

    /** An integer argument of a command of the JSON module. */
    static long integer(SlotCall call, int argument) {
        return Arguments.integer(call.request(), argument,
                new CommandException("Couldn't parse as integer: " + call.request().toText(argument, 128)));
    }

    /** Gives back the memory of a long value. */
    @Override
    public void close() {
        bytes.clear();
    }
}
