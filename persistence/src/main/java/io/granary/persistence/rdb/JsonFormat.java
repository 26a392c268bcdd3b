package io.granary.persistence.rdb;

import io.granary.modules.json.JsonKind;
import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.DocumentBuilder;
import io.granary.modules.json.document.TextParser;
import io.granary.modules.json.document.TextWriter;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.Trees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;

/**
 * The format of JSON documents in an RDB: values of Redis's module type {@value #MODULE}. There are four encodings. Encoding 3 is
 * one string with JSON text. All servers read it, so this class writes it. Redis writes encoding 4, CBOR, since version 8.8.
 */
final class JsonFormat extends ByteFormat {

    private static final String MODULE = "ReJSON-RL";

    private static final int NODES = 0;
    private static final int TEXT_WITH_INDEX = 2;
    private static final int TEXT = 3;
    private static final int CBOR = 4;

    /** The types of nodes in encoding 0. */
    private static final int NULL_NODE = 0x1;
    private static final int STRING_NODE = 0x2;
    private static final int NUMBER_NODE = 0x4;
    private static final int INTEGER_NODE = 0x8;
    private static final int BOOLEAN_NODE = 0x10;
    private static final int OBJECT_NODE = 0x20;
    private static final int ARRAY_NODE = 0x40;
    private static final int MEMBER_NODE = 0x80;

    JsonFormat() {
        super(ValueType.JSON, MODULE, CBOR, "JSON document");
    }

    // -- writing

    @Override
    void write(int rdbType, Encoding encoding, MemorySegment bytes, long offset, long length, RdbOutput out)
            throws IOException {
        write(new Document().at(bytes, offset, length), out);
    }

    @Override
    boolean writeTree(Trees trees, RdbOutput out) throws IOException {
        write(new Document().at(trees.bytes()), out);
        return true;
    }

    /** The text begins with its length. So a long one is made twice, and the first time only counted. */
    private static void write(Document document, RdbOutput out) throws IOException {
        out.length(ModuleData.id(MODULE, TEXT));
        out.length(ModuleData.STRING);
        try (NativeBytes text = new NativeBytes()) {
            long[] counted = {0};
            makeText(document, text, () -> counted[0] += text.length());
            if (counted[0] == 0) {
                out.string(text.segment(), 0, text.length());
            } else {
                writeInPieces(document, counted[0] + text.length(), text, out);
            }
        }
        out.length(ModuleData.END);
    }

    private static void writeInPieces(Document document, long length, NativeBytes text, RdbOutput out) throws IOException {
        try (LongString string = out.longString(length)) {
            makeText(document, text, () -> {
                try {
                    string.add(text.segment(), 0, text.length());
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            string.add(text.segment(), 0, text.length());
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Makes the text piece by piece. A task takes each piece but the last one, which stays in the buffer. */
    private static void makeText(Document document, NativeBytes text, Runnable takePiece) {
        text.resize(0);
        JsonKind.write(document, text, new TextWriter(text).whenFull(LongString.PIECE_BYTES, () -> {
            takePiece.run();
            text.resize(0);
        }));
    }

    @Override
    void end(int rdbType, RdbOutput out) throws IOException {
        write(new Document().at(out.collected()), out);
        out.collected().clear();
    }

    // -- reading

    @Override
    void readFields(int encoding, RdbInput in, NativeBytes into) throws IOException {
        DocumentBuilder document = new DocumentBuilder(into);
        try (NativeBytes string = new NativeBytes()) {
            switch (encoding) {
                case TEXT -> text(in, string, document);
                case CBOR -> {
                    ModuleData.string(in, string);
                    CborReader.read(string, document, in);
                }
                case TEXT_WITH_INDEX -> {
                    text(in, string, document);
                    if (ModuleData.unsigned(in) != 0) {
                        ModuleData.string(in, string);
                        ModuleData.string(in, string);
                    }
                }
                case NODES -> node(in, string, document);
                default -> throw in.refusal("no JSON document has the encoding " + encoding);
            }
        }
    }

    private static void text(RdbInput in, NativeBytes string, DocumentBuilder document) throws IOException {
        ModuleData.string(in, string);
        try {
            TextParser.parse(string.segment(), 0, string.length(), true, document);
        } catch (CommandException e) {
            throw ModuleData.damage("a JSON document is damaged: " + e.text(), in);
        }
    }

    private static void node(RdbInput in, NativeBytes string, DocumentBuilder document) throws IOException {
        long type = ModuleData.unsigned(in);
        switch ((int) type) {
            case NULL_NODE -> document.nothing();
            case STRING_NODE -> {
                utf8(in, string);
                document.string(string.segment(), 0, (int) string.length());
            }
            case NUMBER_NODE -> {
                double number = ModuleData.decimal(in);
                if (!Double.isFinite(number)) {
                    throw in.refusal("a JSON document has the number " + number);
                }
                document.number(number);
            }
            case INTEGER_NODE -> document.integer(ModuleData.signed(in));
            case BOOLEAN_NODE -> {
                ModuleData.string(in, string);
                document.bool(string.text(1).equals("1"));
            }
            case OBJECT_NODE, ARRAY_NODE -> nodes(in, string, document, type == OBJECT_NODE);
            default -> throw in.refusal("no node of a JSON document has the type " + type);
        }
    }

    private static void nodes(RdbInput in, NativeBytes string, DocumentBuilder document, boolean object) throws IOException {
        if (!document.mayBegin()) {
            throw in.refusal("a JSON document has too many arrays and objects within each other");
        }
        if (object) {
            document.beginObject();
        } else {
            document.beginArray();
        }
        for (long left = ModuleData.unsigned(in); left != 0; left--) {
            if (object) {
                if (ModuleData.unsigned(in) != MEMBER_NODE) {
                    throw in.refusal("an object of a JSON document has something else than members");
                }
                utf8(in, string);
                document.name(string.segment(), 0, (int) string.length());
            }
            node(in, string, document);
        }
        document.end();
    }

    private static void utf8(RdbInput in, NativeBytes string) throws IOException {
        ModuleData.string(in, string);
        if (!DocumentBuilder.isText(string.segment(), 0, string.length())) {
            throw in.refusal("a string of a JSON document is not UTF-8");
        }
    }
}
