package io.granary.tools.granary;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.persistence.RdbOrigin;
import io.granary.persistence.aof.AofManifest;
import io.granary.persistence.aof.IncrementWriter;
import io.granary.persistence.codec.Codec;
import io.granary.persistence.codec.Compressor;
import io.granary.persistence.codec.Envelope;
import io.granary.persistence.rdb.RdbWriter;
import io.granary.slots.SlotSet;
import io.granary.tools.backup.Backup;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import picocli.CommandLine;

/** check-rdb and check-aof say what a node would load, and mend what only lacks its end. */
class CheckFilesTest {

    private static final String PING = "*1\r\n$4\r\nPING\r\n";

    @TempDir
    private Path folder;
    private Path base;
    private Path increment;
    private final StringWriter out = new StringWriter();

    @BeforeEach
    void write() throws IOException {
        AofManifest manifest = AofManifest.EMPTY.rewritten("a", "rdb", 0).withIncrement("a");
        Files.write(folder.resolve("a.manifest"), manifest.toBytes());
        base = folder.resolve(manifest.newBase().name());
        increment = folder.resolve(manifest.increments().getLast().name());
        try (FileChannel file = create(base); RdbWriter writer = new RdbWriter(file, RdbWriter.VERSION_MIN, false, true)) {
            writer.begin(new RdbOrigin("7.4.1", 0, 0, null, true));
            writer.end();
        }
        try (FileChannel file = create(increment)) {
            IncrementWriter writer = new IncrementWriter(file, 0);
            writer.begin("0".repeat(40), 0);
            writer.log(List.of(ByteBuffer.wrap(PING.getBytes(US_ASCII))), PING.length(), 0);
        }
    }

    private static FileChannel create(Path file) throws IOException {
        return FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    private int run(String... words) {
        CommandLine line = GranaryCli.commandLine().setOut(new PrintWriter(out)).setErr(new PrintWriter(out));
        return line.execute(words);
    }

    private void change(Path file, int at) throws IOException {
        byte[] content = Files.readAllBytes(file);
        content[at] ^= 1;
        Files.write(file, content);
    }

    @Test
    void wholeFilesAreOk() {
        assertThat(run("check-aof", folder.toString())).as(out::toString).isZero();
        assertThat(run("check-rdb", base.toString())).as(out::toString).isZero();
        assertThat(out.toString()).contains("a.1.base.rdb", "a.1.incr.aof", "ok", "Estimated memory usage: 0B").doesNotContain("damaged");
    }

    @Test
    void theManifestStandsForItsFilesAndAnotherFileIsRefused() {
        assertThat(run("check-aof", folder.resolve("a.manifest").toString())).as(out::toString).isZero();
        assertThat(out.toString()).contains("a.1.base.rdb", "a.1.incr.aof");
        assertThat(run("check-aof", increment.toString())).isEqualTo(1);
        assertThat(out.toString()).contains("is no manifest. Specify the directory");
    }

    /** The frame is intact, or may have no checksum at all. */
    @ParameterizedTest
    @EnumSource
    void theChecksumOfACompressedRdbIsVerified(Codec codec) throws IOException {
        byte[] plain = Files.readAllBytes(base);
        Path intact = compress(plain, codec, "intact.rdb");
        plain[plain.length - 1] ^= 1;
        Path corrupt = compress(plain, codec, "corrupt.rdb");

        assertThat(run("check-rdb", intact.toString())).as(out::toString).isZero();
        assertThat(run("check-rdb", corrupt.toString())).isEqualTo(1);
        assertThat(out.toString()).contains("the checksum is wrong");
        assertThatThrownBy(() -> Backup.Part.checked(corrupt, SlotSet.ALL, false)).hasMessageContaining("its checksum is wrong");
    }

    private Path compress(byte[] plain, Codec codec, String name) throws IOException {
        Path path = folder.resolve(name);
        try (FileChannel file = create(path); Compressor compressor = Compressor.of(codec, Envelope.RDB, Compressor.Target.of(file))) {
            compressor.write(ByteBuffer.wrap(plain));
            compressor.finish();
        }
        return path;
    }

    @Test
    void aTornEndIsToldAndCutOff() throws IOException {
        byte[] content = Files.readAllBytes(increment);
        Files.write(increment, Arrays.copyOf(content, content.length - 1));
        assertThat(run("check-aof", folder.toString())).isEqualTo(1);
        assertThat(out.toString()).contains("torn end: a batch that breaks off; good up to ");
        assertThat(run("check-aof", "--fix", "--yes", folder.toString())).isZero();
        assertThat(run("check-aof", folder.toString())).isZero();
    }

    @Test
    @Tag("system")
    void aMissingLastFileIsForgottenOnRequest() throws IOException {
        AofManifest manifest = AofManifest.read(Files.readAllBytes(folder.resolve("a.manifest")));
        Files.write(folder.resolve("a.manifest"), manifest.withIncrement("a").toBytes());
        assertThat(run("check-aof", folder.toString())).isEqualTo(1);
        assertThat(out.toString()).contains("a.2.incr.aof", "the file is missing");
        assertThat(run("check-aof", "--fix", "--yes", folder.toString())).isZero();
        assertThat(AofManifest.read(Files.readAllBytes(folder.resolve("a.manifest"))).loaded()).isEqualTo(manifest.loaded());
    }

    @Test
    void damageIsToldWithItsPlaceAndNotCutOutOfTheMiddle() throws IOException {
        change(base, 20);
        assertThat(run("check-rdb", base.toString())).isEqualTo(1);
        assertThat(run("check-aof", "--fix", "--yes", folder.toString())).isEqualTo(1);
        assertThat(out.toString()).contains("damaged: ", "only the last file can be cut");
    }

    /** The first file is of a server with the search module that has no index, the second has two, and a key in database 20. */
    @Test
    @Tag("system")
    void dataThatANodeLeavesOutAreNamed() throws IOException {
        String indexes = "f7817edfe29dd7b1d017" + "0202" + "02";
        Files.write(base, HexFormat.of().parseHex("524544495330303132" + indexes + "0000" + "ff0000000000000000"));
        assertThat(run("check-rdb", base.toString())).as(out::toString).isZero();
        assertThat(out.toString()).doesNotContain("without");
        Files.write(base, HexFormat.of().parseHex(
                "524544495330303132" + indexes + "02" + "050469647800" + "00" + "fe14" + "0001610131" + "ff0000000000000000"));
        assertThat(run("check-rdb", base.toString())).as(out::toString).isZero();
        assertThat(out.toString()).contains(
                "ok; a node loads it without 2 search indexes, the first of them 'idx'; a node needs 21 databases for it");
    }
}
