package io.granary.node.features.source;

import io.granary.node.info.InfoSection;
import io.granary.node.info.InfoWriter;

/** {@code # Sources}: a line for each source of the node. It is shown by default if there is any. */
record SourcesSection(KeySources sources) implements InfoSection {

    @Override
    public String heading() {
        return "Sources";
    }

    @Override
    public boolean shownByDefault() {
        return sources.any();
    }

    @Override
    public boolean shownWithAll() {
        return sources.any();
    }

    @Override
    public void write(InfoWriter out) {
        sources.all().forEach(source -> out.parts("source_" + source.definition().name(), source.figures()));
    }
}
