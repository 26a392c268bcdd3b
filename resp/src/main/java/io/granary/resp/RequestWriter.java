package io.granary.resp;

import java.io.ByteArrayOutputStream;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;

/**
 * Writes requests argument by argument, for arguments that may be larger than the heap. It copies no argument and has no buffer. Texts
 * have one byte for each character, as in {@link RequestEncoder}, which encodes short requests at once.
 *
 * @param <E> what the destination throws
 */
public final class RequestWriter<E extends Exception> {

    private static final byte[] LINE_END = {'\r', '\n'};

    /** Takes the bytes of requests in order. It must neither keep nor change them. */
    @FunctionalInterface
    public interface Destination<E extends Exception> {

        void write(MemorySegment bytes) throws E;

        default void write(byte[] bytes) throws E {
            write(MemorySegment.ofArray(bytes));
        }
    }

    private final Destination<E> out;

    public RequestWriter(Destination<E> out) {
        this.out = out;
    }

    /** What {@link #begin} writes, for callers that send the same beginning many times. */
    public static byte[] beginning(int arguments, String... first) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        new RequestWriter<RuntimeException>(part -> bytes.writeBytes(part.toArray(ValueLayout.JAVA_BYTE))).begin(arguments, first);
        return bytes.toByteArray();
    }

    /**
     * Begins a request. The caller adds the remaining arguments.
     *
     * @param arguments the number of all arguments, including the name of the command
     */
    public void begin(int arguments, String... first) throws E {
        header('*', arguments);
        for (String argument : first) {
            argument(argument);
        }
    }

    public void argument(MemorySegment bytes) throws E {
        beginArgument(bytes.byteSize());
        out.write(bytes);
        endArgument();
    }

    public void argument(byte[] bytes) throws E {
        beginArgument(bytes.length);
        out.write(bytes);
        endArgument();
    }

    public void argument(String text) throws E {
        argument(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    public void argument(long number) throws E {
        argument(Long.toString(number));
    }

    /** Begins an argument. The caller writes exactly so many bytes to the destination itself, and then calls {@link #endArgument}. */
    public void beginArgument(long length) throws E {
        header('$', length);
    }

    public void endArgument() throws E {
        out.write(LINE_END);
    }

    private void header(char type, long count) throws E {
        byte[] line = new byte[1 + Decimal.length(count) + LINE_END.length];
        line[0] = (byte) type;
        System.arraycopy(LINE_END, 0, line, Decimal.write(count, line, 1), LINE_END.length);
        out.write(line);
    }
}
