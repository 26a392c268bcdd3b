package io.granary.modules.timeseries.storage;

import java.util.ArrayList;
import java.util.List;

/** A label of a series. Each character is a byte. A series may have several labels with the same name. */
public record Label(String name, String value) {

    public static void write(List<Label> labels, FieldWriter out) {
        out.number(labels.size());
        labels.forEach(label -> out.text(label.name).text(label.value));
    }

    public static List<Label> read(FieldReader in) {
        List<Label> labels = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            labels.add(new Label(in.text(), in.text()));
        }
        return labels;
    }

    /** What the label counts for {@link Series#METADATA_BYTES_MAX}. */
    public int bytes() {
        return name.length() + value.length() + Long.BYTES;
    }
}
