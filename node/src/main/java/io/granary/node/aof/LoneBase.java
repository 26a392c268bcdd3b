package io.granary.node.aof;

import io.granary.persistence.aof.AofManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A base file without incremental files. BGREWRITEAOF writes it while the append-only file is disabled. */
final class LoneBase implements BaseFile.Outcome {

    private final AofFolders folders;
    private final AofFolder folder;
    private final String baseSuffix;
    private final AofRewrite.Progress progress;
    private @Nullable AofManifest manifest;

    /** @param baseSuffix the ending of the base file's name */
    LoneBase(AofFolders folders, String baseSuffix, AofRewrite.Progress progress) {
        this.folders = folders;
        folder = folders.current();
        this.baseSuffix = baseSuffix;
        this.progress = progress;
    }

    @Override
    public Path begin() throws IOException {
        progress.begun();
        folders.lock(folder);
        folder.read();
        folder.create();
        folder.beforeFirstBase();
        AofManifest next = folder.manifest().rewritten(folder.fileName(), baseSuffix, 0);
        manifest = next;
        return folder.file(next.newBase());
    }

    @Override
    public void written(long bytes) throws IOException {
        folder.rebase(Objects.requireNonNull(manifest));
        progress.succeeded(bytes);
    }

    @Override
    public void failed(Throwable reason) {
        progress.failed(reason);
    }

    @Override
    public void over() {
        progress.over(folder);
    }
}
