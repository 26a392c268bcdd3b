package io.granary.persistence.aof;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.WritableByteChannel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What is written to an incremental file is read again, whatever part of it is missing; and no changed byte is. */
class IncrementTest {

    private static final String ID = "0123456789abcdef0123456789abcdef01234567";
    private static final String SET = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\nvalue\r\n";
    private static final String PING = "*1\r\n$4\r\nPING\r\n";
    private static final String TRANSACTION = "*1\r\n$5\r\nMULTI\r\n" + SET + SET + "*1\r\n$4\r\nEXEC\r\n";

    private final ByteArrayOutputStream file = new ByteArrayOutputStream();

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(ISO_8859_1));
    }

    /** The parts of the log behind offset 100, each as a batch of its own. */
    private List<Integer> write(long unixSeconds, String... parts) throws IOException {
        IncrementWriter writer = new IncrementWriter(Channels.newChannel(file), 0);
        writer.place(100);
        List<Integer> ends = new ArrayList<>();
        writer.begin(ID, 3);
        ends.add(file.size());
        long to = 100;
        for (String part : parts) {
            to += part.length();
            int middle = part.length() / 2;
            writer.log(List.of(bytes(part.substring(0, middle)), bytes(part.substring(middle))), to, unixSeconds);
            assertThat(writer.bytes()).isEqualTo(file.size());
            ends.add(file.size());
        }
        return ends;
    }

    /** What a reader gets of the log, from a source that gives a few bytes at a time. */
    private static IncrementReader read(byte[] content, StringBuilder log) throws IOException {
        try (IncrementReader reader = new IncrementReader(Channels.newChannel(new ByteArrayInputStream(content) {
            @Override
            public synchronized int read(byte[] into, int from, int length) {
                return super.read(into, from, Math.min(length, 7));
            }
        }))) {
            while (reader.next()) {
                if (reader.ofLog() || !reader.checked()) {
                    log.append(ISO_8859_1.decode(reader.requests()));
                }
            }
            return reader;
        }
    }

    @Test
    void theLogIsReadAsItWas() throws IOException {
        write(0, SET, PING + SET, TRANSACTION, PING);
        StringBuilder log = new StringBuilder();
        IncrementReader reader = read(file.toByteArray(), log);
        assertThat(log).hasToString(SET + PING + SET + TRANSACTION + PING);
        assertThat(reader.historyId()).isEqualTo(ID);
        assertThat(reader.offset()).isEqualTo(100 + log.length());
        assertThat(reader.torn()).isNull();
        assertThat(reader.position()).isEqualTo(file.size());
    }

    /** The reader's buffer ends within a line now and then. */
    @Test
    void aLongFileOfShortBatchesIsReadToItsEnd() throws IOException {
        String[] parts = new String[10_000];
        Arrays.fill(parts, SET);
        write(0, parts);
        StringBuilder log = new StringBuilder();
        IncrementReader reader = read(file.toByteArray(), log);
        assertThat(reader.torn()).isNull();
        assertThat(reader.count()).isEqualTo(parts.length + 1L);
        assertThat(log).hasToString(SET.repeat(parts.length));
    }

    @Test
    void redisFindsOnlyChangesInIt() throws IOException {
        write(1_700_000_000, SET, PING + SET);
        StringBuilder commands = new StringBuilder();
        for (String line : file.toString(ISO_8859_1).split("(?<=\n)")) {
            if (line.startsWith("#")) {
                assertThat(line).hasSizeLessThan(128).endsWith("\r\n");
            } else {
                commands.append(line);
            }
        }
        assertThat(commands).hasToString("*2\r\n$6\r\nSELECT\r\n$1\r\n3\r\n" + SET + SET);
        assertThat(file.toString(ISO_8859_1)).containsOnlyOnce("#TS:1700000000\r\n");
        StringBuilder log = new StringBuilder();
        read(file.toByteArray(), log);
        assertThat(log).hasToString(SET + PING + SET);
    }

    @Test
    void aLongRequestForReplicasTakesSeveralLines() throws IOException {
        String message = "\\\u0000\u00ff\r\n".repeat(100);
        String publish = "*3\r\n$7\r\npublish\r\n$1\r\nc\r\n$" + message.length() + "\r\n" + message + "\r\n";
        write(0, publish, SET);
        assertThat(file.toString(ISO_8859_1).lines()).allMatch(line -> line.length() < 126);
        StringBuilder log = new StringBuilder();
        read(file.toByteArray(), log);
        assertThat(log).hasToString(publish + SET);
    }

    /** Releases before this one wrote such bytes with a backslash. */
    @Test
    void bytesOfAMessageThatWereWrittenAsHexAreReadAgain() throws IOException {
        String publish = "*3\r\n$7\r\nPUBLISH\r\n$1\r\nc\r\n$2\r\n\u0000\u00ff\r\n";
        String lines = "#REPL " + publish.replace("\r", "\\r").replace("\n", "\\n").replace("\u0000", "\\x00").replace("\u00ff", "\\xff")
                + "\r\n";
        file.write(Annotation.history(ID, 100));
        file.write(Annotation.log(100 + publish.length(), lines.length(), Annotation.checksum(bytes(lines))));
        file.write(lines.getBytes(ISO_8859_1));
        StringBuilder log = new StringBuilder();
        read(file.toByteArray(), log);
        assertThat(log).hasToString(publish);
    }

    @Test
    void commandsOutsideOfTheLogHaveNoOffset() throws IOException {
        IncrementWriter writer = new IncrementWriter(Channels.newChannel(file), 0);
        writer.place(100);
        writer.begin(ID, -1);
        writer.commands(bytes(SET));
        writer.commands(bytes(TRANSACTION));
        try (IncrementReader reader = new IncrementReader(Channels.newChannel(new ByteArrayInputStream(file.toByteArray())))) {
            assertThat(reader.next()).isTrue();
            assertThat(ISO_8859_1.decode(reader.requests()).toString()).isEqualTo(SET);
            assertThat(reader.ofLog()).isFalse();
            assertThat(reader.next()).isTrue();
            assertThat(ISO_8859_1.decode(reader.requests()).toString()).isEqualTo(TRANSACTION);
            assertThat(reader.offset()).isEqualTo(100);
        }
    }

    @Test
    @Tag("system")
    void aLongPartOfTheLogBecomesSeveralBatches() throws IOException {
        String set = set(1_000_000);
        List<ByteBuffer> log = Collections.nCopies(40, bytes(set));
        IncrementWriter writer = new IncrementWriter(Channels.newChannel(file), 0);
        writer.begin(ID, -1);
        writer.log(log, 40L * set.length(), 0);
        int batches = 0;
        try (IncrementReader reader = new IncrementReader(Channels.newChannel(new ByteArrayInputStream(file.toByteArray())))) {
            while (reader.next()) {
                assertThat(reader.requests().remaining()).isLessThan(20_000_000);
                batches++;
            }
            assertThat(reader.offset()).isEqualTo(40L * set.length());
        }
        assertThat(batches).isGreaterThan(2);
    }

    /** The disk becomes full in the middle. The batches before are complete, so only the rest is written again. */
    @Test
    @Tag("system")
    void aRepeatedCallWritesOnlyTheRest() throws IOException {
        String set = set(1_000_000);
        List<ByteBuffer> log = Collections.nCopies(40, bytes(set));
        int[] room = {30_000_000};
        IncrementWriter writer = new IncrementWriter(new WritableByteChannel() {
            @Override
            public int write(ByteBuffer part) throws IOException {
                int length = part.remaining();
                room[0] -= length;
                if (room[0] < 0) {
                    throw new IOException("No space left on device");
                }
                Channels.newChannel(file).write(part);
                return length;
            }

            @Override
            public boolean isOpen() {
                return true;
            }

            @Override
            public void close() {
                // the bytes are in memory
            }
        }, 0);
        writer.begin(ID, -1);
        assertThatThrownBy(() -> writer.log(log, 40L * set.length(), 0)).hasMessage("No space left on device");
        assertThat(writer.offset()).isBetween(1L, 39L * set.length());
        byte[] good = Arrays.copyOf(file.toByteArray(), (int) writer.bytes());
        file.reset();
        file.write(good);
        room[0] = Integer.MAX_VALUE;
        writer.log(log, 40L * set.length(), 0);
        StringBuilder read = new StringBuilder();
        try (IncrementReader reader = new IncrementReader(Channels.newChannel(new ByteArrayInputStream(file.toByteArray())))) {
            while (reader.next()) {
                read.append(ISO_8859_1.decode(reader.requests()));
            }
        }
        assertThat(read.length()).isEqualTo(40 * set.length());
    }

    @Test
    void aFileThatBreaksOffAnywhereHoldsAllWholeBatchesBeforeThat() throws IOException {
        List<Integer> ends = write(0, SET, PING, TRANSACTION);
        String[] parts = {"", SET, PING, TRANSACTION};
        for (int length = 0; length <= file.size(); length++) {
            StringBuilder log = new StringBuilder();
            IncrementReader reader = read(Arrays.copyOf(file.toByteArray(), length), log);
            StringBuilder expected = new StringBuilder();
            int whole = 0;
            for (int i = 0; i < parts.length; i++) {
                if (ends.get(i) <= length) {
                    expected.append(parts[i]);
                    whole = ends.get(i);
                }
            }
            assertThat(log).as("the first %d bytes", length).hasToString(expected.toString());
            assertThat(reader.position()).as("the first %d bytes", length).isBetween((long) Math.min(whole, length), (long) length);
            assertThat(reader.torn() == null).as("the first %d bytes", length).isEqualTo(reader.position() == length);
        }
    }

    @Test
    @Tag("system")
    void noChangedBitIsRead() throws IOException {
        assertEachChangeIsRefused(1, 2, 4, 8, 16, 32, 64, 128, 255);
    }

    @Test
    @Tag("soak")
    void noChangedByteIsRead() throws IOException {
        assertEachChangeIsRefused(IntStream.range(1, 256).toArray());
    }

    private void assertEachChangeIsRefused(int... changes) throws IOException {
        write(0, SET, PING, TRANSACTION);
        byte[] content = file.toByteArray();
        for (int at = 0; at < content.length; at++) {
            for (int change : changes) {
                byte[] changed = content.clone();
                changed[at] ^= (byte) change;
                String where = "byte " + at + " changed by " + change;
                assertThatThrownBy(() -> read(changed, new StringBuilder())).as(where).isInstanceOf(AofException.class);
            }
        }
    }

    @Test
    void zerosAtTheEndAreWhatAStoppedMachineLeaves() throws IOException {
        List<Integer> ends = write(0, SET, SET);
        for (int from = ends.get(1); from < file.size() - 1; from++) {
            byte[] content = file.toByteArray();
            Arrays.fill(content, from, content.length, (byte) 0);
            StringBuilder log = new StringBuilder();
            IncrementReader reader = read(content, log);
            assertThat(log).as("zeros from %d on", from).hasToString(SET);
            assertThat(reader.torn()).isNotNull();
            assertThat(reader.position()).isEqualTo(ends.get(1).longValue());
        }
    }

    /** To see that nothing follows, the reader needs a larger buffer. */
    @Test
    void zerosMayEndWhereTheBufferEnds() throws IOException {
        int bufferBytes = 256 * 1024;
        write(0, set(200_000));
        int valueBytes = 200_000 + bufferBytes - file.size();
        file.reset();
        int good = write(0, set(valueBytes)).getFirst();
        byte[] content = file.toByteArray();
        assertThat(content).hasSize(bufferBytes);
        Arrays.fill(content, bufferBytes - 100, bufferBytes, (byte) 0);
        IncrementReader reader = read(content, new StringBuilder());
        assertThat(reader.torn()).isEqualTo("a batch that was not written to its end");
        assertThat(reader.position()).isEqualTo(good);
    }

    private static String set(int valueBytes) {
        return "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$" + valueBytes + "\r\n" + "v".repeat(valueBytes) + "\r\n";
    }

    @Test
    void filesOfRedisAreReadUpToTheLastWholeUnit() throws IOException {
        String good = "#TS:1700000000\r\n" + SET + "# a comment\r\n" + TRANSACTION;
        String all = good + TRANSACTION + SET;
        for (int length = good.length(); length < good.length() + TRANSACTION.length(); length++) {
            StringBuilder log = new StringBuilder();
            IncrementReader reader = read(all.substring(0, length).getBytes(ISO_8859_1), log);
            assertThat(log).hasToString(SET + TRANSACTION);
            assertThat(reader.position()).isEqualTo(good.length());
            assertThat(reader.offset()).isEqualTo(-1);
            assertThat(reader.torn() == null).isEqualTo(length == good.length());
        }
    }

    @Test
    void redisMayGoOnWithAFile() throws IOException {
        write(0, SET);
        file.write((SET + "#TS:1\r\n" + SET).getBytes(ISO_8859_1));
        StringBuilder log = new StringBuilder();
        IncrementReader reader = read(file.toByteArray(), log);
        assertThat(log).hasToString(SET + SET + SET);
        assertThat(reader.historyId()).isNull();
    }

    @Test
    void otherBytesInAFileOfRedisAreDamage() {
        assertThatThrownBy(() -> read((SET + "x" + SET).getBytes(ISO_8859_1), new StringBuilder()))
                .isInstanceOf(AofException.class).hasMessage("expected '*' at offset " + SET.length());
    }
}
