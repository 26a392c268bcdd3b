package io.granary.modules.vector;

import static io.granary.slots.memory.Layouts.BYTE;

import io.granary.modules.vector.graph.ChosenLinks;
import io.granary.modules.vector.graph.GraphHeader;
import io.granary.modules.vector.graph.Quantization;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.SlotCall;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** The options after the element of VADD. */
final class AddOptions {

    private static final int CANDIDATES_DEFAULT = 200;

    /** The highest EF, also of VSIM. */
    static final int CANDIDATES_MAX = 1_000_000;

    Quantization quantization = Quantization.Q8;
    int candidates = CANDIDATES_DEFAULT;
    int links = GraphHeader.LINKS_DEFAULT;

    /** The argument with the attributes; 0 if there are none. */
    int attributes;

    /** The links that another node has found, or an object that notes those found here; null for neither. */
    @Nullable ChosenLinks known;

    /** CAS lets Redis look for neighbours in another thread. Here it has no effect. */
    static AddOptions of(SlotCall call, int first) {
        AddOptions options = new AddOptions();
        for (int i = first; i < call.argc(); i++) {
            boolean last = i + 1 == call.argc();
            if (call.is(i, "NOQUANT")) {
                options.quantization = Quantization.NONE;
            } else if (call.is(i, "BIN")) {
                options.quantization = Quantization.BIN;
            } else if (call.is(i, "Q8")) {
                options.quantization = Quantization.Q8;
            } else if (call.is(i, "EF") && !last) {
                options.candidates = number(call, ++i, 1, CANDIDATES_MAX, "ERR invalid EF");
            } else if (call.is(i, "M") && !last) {
                options.links = number(call, ++i, GraphHeader.LINKS_MIN, GraphHeader.LINKS_MAX, "ERR invalid M");
            } else if (call.is(i, "SETATTR") && !last) {
                options.attributes = ++i;
            } else if (!call.is(i, "CAS") && !(last && options.takeLinks(call, i))) {
                throw new CommandException("ERR invalid option after element");
            }
        }
        return options;
    }

    // -- links in the replication stream

    /**
     * Adds the request to the effects of the call, with the links that the element has got. They stand in a last argument, after the
     * name of the quantisation and a NUL. Redis takes this for the name alone, because it reads options as C strings. So it can still
     * read the append-only file.
     */
    static void tellWithLinks(SlotCall call, Quantization quantization, ChosenLinks links, NativeBytes buffer) {
        Request request = call.request();
        Effects effects = call.rewrite(call.argc() + 1);
        for (int i = 0; i < call.argc(); i++) {
            effects.arg(request, i);
        }
        String option = quantization.option();
        int start = option.length() + 1;
        MemorySegment bytes = buffer.resize(start + links.bytes());
        MemorySegment.copy(option.getBytes(StandardCharsets.US_ASCII), 0, bytes, BYTE, 0, option.length());
        bytes.set(BYTE, option.length(), (byte) 0);
        links.write(bytes, start);
        effects.argCopy(bytes, 0, buffer.length());
    }

    /** Takes the links from an argument of the replication stream. Returns false if it has none. */
    private boolean takeLinks(SlotCall call, int argument) {
        Request request = call.request();
        String option = quantization.option();
        int start = option.length() + 1;
        int length = request.length(argument) - start;
        if (!call.settings().streamed() || length < 0 || !begins(request, argument, option)) {
            return false;
        }
        known = ChosenLinks.read(request.bytes(), (long) request.offset(argument) + start, length);
        return known != null;
    }

    private static boolean begins(Request request, int argument, String option) {
        for (int i = 0; i < option.length(); i++) {
            if (request.at(argument, i) != option.charAt(i)) {
                return false;
            }
        }
        return request.at(argument, option.length()) == 0;
    }

    /** An argument as a number between two others. Any other argument throws an error with the given text. */
    static int number(SlotCall call, int argument, int least, int greatest, String refusal) {
        return (int) Arguments.between(least, greatest, call.request(), argument, new CommandException(refusal));
    }
}
