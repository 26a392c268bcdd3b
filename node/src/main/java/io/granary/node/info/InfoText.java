package io.granary.node.info;

/** INFO as clients get it: fields as {@code name:value} and a line end each, a heading over each section. */
final class InfoText implements InfoWriter {

    private final StringBuilder text = new StringBuilder(4096);
    private final int database;
    private final StatisticsReader reader;

    InfoText(int database, StatisticsReader reader) {
        this.database = database;
        this.reader = reader;
    }

    @Override
    public StatisticsReader reader() {
        return reader;
    }

    @Override
    public int database() {
        return database;
    }

    @Override
    public void heading(String name) {
        if (!text.isEmpty()) {
            text.append("\r\n");
        }
        text.append("# ").append(name).append("\r\n");
    }

    @Override
    public InfoWriter field(String name, String value) {
        text.append(name).append(':').append(value).append("\r\n");
        return this;
    }

    @Override
    public InfoWriter field(String name, long value) {
        text.append(name).append(':').append(value).append("\r\n");
        return this;
    }

    @Override
    public InfoWriter parts(String name, Part... parts) {
        text.append(name);
        char before = ':';
        for (Part part : parts) {
            text.append(before).append(part);
            before = ',';
        }
        text.append("\r\n");
        return this;
    }

    @Override
    public String toString() {
        return text.toString();
    }
}
