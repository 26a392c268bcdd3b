package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.SharedServer;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Backups of which some files are damaged, empty or missing. */
@Tag("system")
class DamagedBackupTest {

    private static final int KEYS = 200;

    @RegisterExtension
    private static final SharedServer<EmbeddedCluster> CLUSTER = SharedServer.cluster(2);

    @TempDir
    private Path folder;
    private String any;
    private Keys keys;

    @BeforeEach
    void backUp() throws IOException {
        any = CLUSTER.get().node(0).address();
        keys = Keys.write(Address.parse(any), KEYS);
        Run.expecting(0, "backup", any, folder.toString());
        Run.expecting(0, "call", any, "--only-primaries", "FLUSHALL");
    }

    private String refusal() {
        return Run.expecting(1, "restore", any, folder.toString()).err();
    }

    @Test
    void withoutTheListOfNodesTheFilesAreNamed() throws IOException {
        Path list = folder.resolve("nodes.json");
        String content = Files.readString(list);
        Files.writeString(list, "");
        assertThat(refusal()).contains("nodes.json is empty").contains("granary restore ... " + folder + "/*.rdb");
        Files.writeString(list, "[]");
        assertThat(refusal()).contains("it lists no primary");
        Files.writeString(list, content.substring(0, content.length() / 2));
        assertThat(refusal()).contains("nodes.json is damaged");
        Files.delete(list);
        assertThat(refusal()).contains("nodes.json is missing");

        List<String> words = new ArrayList<>(List.of("restore", any));
        try (Stream<Path> files = Files.list(folder)) {
            files.map(Path::toString).filter(name -> name.endsWith(".rdb")).forEach(words::add);
        }
        assertThat(Run.expecting(0, words.toArray(String[]::new)).out()).contains("Restored 200 keys from 2 files");
        keys.assertIntact();
    }

    @Test
    void anInterruptedRestorationWithAnEmptyNoteIsNamed() throws IOException {
        Run.expecting(0, "restore", any, folder.toString());
        Files.createFile(folder.resolve("restoring.json"));

        assertThat(refusal()).contains("the cluster has 200 keys").contains("an interrupted restoration")
                .contains("restoring.json is empty");
    }

    @Test
    void theSoundFilesCanBeRestoredWithoutADamagedOne() throws IOException {
        List<Path> files;
        try (Stream<Path> all = Files.list(folder)) {
            files = all.filter(file -> file.toString().endsWith(".rdb")).toList();
        }
        byte[] content = Files.readAllBytes(files.getFirst());
        content[content.length / 2] ^= 1;
        Files.write(files.getFirst(), content);

        assertThat(refusal()).contains("the backup is not whole: " + files.getFirst() + " is damaged: its checksum is wrong")
                .contains("To restore its other files, name them: granary restore ... " + files.getLast());
        Files.delete(files.getFirst());
        assertThat(refusal()).contains(files.getFirst() + " is missing");
        assertThat(Run.expecting(0, "restore", any, files.getLast().toString()).out()).contains("from 1 file");
    }
}
