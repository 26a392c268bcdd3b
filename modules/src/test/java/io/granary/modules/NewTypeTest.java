package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.sketch.Header;
import io.granary.modules.sketch.SketchValue;
import io.granary.modules.sketch.WholeKind;
import io.granary.modules.tdigest.TDigestCommands;
import io.granary.resp.CliText;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.SlotCall;
import io.granary.slots.commands.SlotCommands;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.transcript.InProcess;
import io.granary.slots.types.ValueKinds;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Adds a type as docs/internals/extending.md describes it. The constant in {@link ValueType} exists only in a copy of this enum. */
@Tag("system")
class NewTypeTest {

    private static final Path SOURCE = Path.of("../slots/src/main/java/io/granary/slots/keyspace/ValueType.java");

    @Test
    void aNewTypeIsTakenForNoOther(@TempDir Path folder) throws Exception {
        String source = Files.readString(SOURCE).replaceFirst("\"\\);\n", "\"), BLOCK(" + ValueType.values().length + ", \"block\");\n");
        Path copy = Files.writeString(folder.resolve("ValueType.java"), source);
        Path slots = Path.of(ValueType.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", "-cp", slots.toString(),
                "-d", folder.toString(), copy.toString())).isZero();

        new Overlay(folder).loadClass(Blocks.class.getName()).asSubclass(Runnable.class).getConstructor().newInstance().run();
    }

    /** The type: a block of zeros with its length. */
    public static final class Blocks implements Runnable {

        private final ValueType type = ValueType.valueOf("BLOCK");

        private static final class Length extends Header {

            Length(NativeBytes bytes) {
                super(bytes);
            }

            Length set(int length) {
                clear();
                setInt(0, length);
                return this;
            }

            @Override
            public long length() {
                return Integer.BYTES;
            }

            @Override
            public long blockLength(int block) {
                return getInt(0);
            }

            @Override
            public boolean isValid() {
                return getInt(0) >= 0;
            }
        }

        private void set(SlotCall call) {
            long record = call.lookupWrite(1);
            Length length = new Length(call.buffer(SketchValue.HEADER_BUFFER)).set(Integer.parseInt(call.request().toText(2)));
            SketchValue.put(call, 1, call.isPresent(record, type) ? record : SlotStore.NONE, type, length);
            call.changed(1, null);
            call.reply().ok();
        }

        @Override
        public void run() {
            ValueKinds kinds = new ValueKinds(List.of(TDigestCommands.KIND, new WholeKind(type, Length::new, "BLOCK.LOADVALUE")));
            List<Command<SlotCall>> table = Command.family(Group.GENERIC, Command.<SlotCall>of("BLOCK.SET", "key length:integer", this::set)
                    .doc("8.0.0", "O(N)", "Stores a block.").flags(CommandFlag.WRITE).keys(KeyFlag.RW, KeyFlag.UPDATE));
            var families = Stream.concat(SlotCommands.FAMILIES.stream(), Stream.of(TDigestCommands.TABLE, table)).toList();
            for (int length : new int[] {10, 100_000}) {
                try (InProcess server = new InProcess(new InProcess.Tables(new CommandTable<>(families), kinds), false, 0)) {
                    check(server, length);
                }
            }
        }

        private void check(InProcess server, int length) {
            List<String> others = List.of("SET other v", "RPUSH other v", "SADD other v", "ZADD other 1 v", "HSET other f v",
                    "XADD other * f v", "TDIGEST.CREATE other");
            expect(server, "BLOCK.SET a " + length, "OK");
            for (String write : others) {
                assertThat(server.ask(write).isError()).as(write).isFalse();
                assertThat(server.ask("BLOCK.SET other 1").text()).as(write).isEqualTo(Errors.WRONG_TYPE.text());
                expect(server, "DEL other", "(integer) 1");
            }
            for (String request : List.of("GET a", "LLEN a", "SCARD a", "ZCARD a", "HLEN a", "XLEN a", "TDIGEST.ADD a 1")) {
                assertThat(server.ask(request).text()).as(request).isEqualTo(Errors.WRONG_TYPE.text());
            }

            expect(server, "EXPIRE a 100", "(integer) 1");
            long digest = server.digests(0).get("a");
            expect(server, "RENAME a b", "OK");
            expect(server, "TYPE b", "block");
            expect(server, "OBJECT ENCODING b", "\"raw\"");
            assertThat(server.ask("SCAN 0 TYPE block").items().getLast().items()).hasSize(1);
            assertThat(server.digests(0)).containsEntry("b", digest);

            SlotStore store = server.keyspace().store(0, 0);
            long record = store.find("b".getBytes(StandardCharsets.US_ASCII));
            assertThat(store.isLarge(record)).isEqualTo(length > 10);
            assertThat(ValueType.ofKind(store.kind(record))).isEqualTo(type);
            if (!store.isLarge(record)) {
                long value = store.valueOffset(record);
                assertThat(server.kinds().isValid(store.kind(record), store.memory(), value, store.valueLength(record))).isTrue();
                assertThat(server.kinds().isValid(store.kind(record) + 1, store.memory(), value, store.valueLength(record))).isFalse();
            }
            expect(server, "SET b v", "OK");
            expect(server, "TYPE b", "string");
        }

        private static void expect(InProcess server, String request, String reply) {
            assertThat(CliText.of(server.ask(request))).as(request).isEqualTo(reply);
        }
    }

    /** Loads all classes of Granary again. A class in the folder replaces the usual one. */
    private static final class Overlay extends ClassLoader {

        private final Path folder;

        Overlay(Path folder) {
            super(NewTypeTest.class.getClassLoader());
            this.folder = folder;
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!name.startsWith("io.granary.")) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            if (loaded != null) {
                return loaded;
            }
            String file = name.replace('.', '/') + ".class";
            try (InputStream in = Files.exists(folder.resolve(file))
                    ? Files.newInputStream(folder.resolve(file)) : getResourceAsStream(file)) {
                byte[] bytes = in.readAllBytes();
                return defineClass(name, bytes, 0, bytes.length);
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
    }
}
