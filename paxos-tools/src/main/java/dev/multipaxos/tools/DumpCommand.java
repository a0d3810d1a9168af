package dev.multipaxos.tools;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.storage.inspect.DirectoryVisitor;
import dev.multipaxos.wire.WireException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code paxos dump}. */
@Command(
        name = "dump",
        sortOptions = false,
        showDefaultValues = true,
        description = "Prints the journal's records in the order in which they were written, one per line.",
        footer = {"", "Example: ${ROOT-COMMAND-NAME} dump /var/lib/paxos --from 41 --to 42"})
@SuppressWarnings("FieldMayBeFinal") // picocli sets the options
final class DumpCommand extends DirectoryCommand {

    @Option(names = "--group", paramLabel = "N", description = "print only the records of this group; 0 means all")
    private int group = 0;

    @Option(
            names = "--from",
            paramLabel = "SLOT",
            description = "print only the records from this slot on; with 0, records without a slot are printed too")
    private long from = 0;

    @Option(
            names = "--to",
            paramLabel = "SLOT",
            defaultValue = "9223372036854775807",
            description = "print only the records for this slot or an earlier one, and the records without a slot")
    private long to;

    @Option(names = "--values", description = "print the values in hexadecimal, in addition to their sizes")
    private boolean values;

    @Option(names = "--commands", description = "print each command with its log time, as text if it is printable")
    private boolean commands;

    /** Instantiated by picocli. */
    DumpCommand() {}

    @Override
    int run(PrintWriter out) throws IOException {
        if (to < from) {
            throw wrong("--to " + to + " is below --from " + from);
        }
        Lines lines = new Lines(out);
        try {
            visit(lines);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        return lines.damaged ? 1 : 0;
    }

    private final class Lines implements DirectoryVisitor {
        private final PrintWriter out;
        private boolean damaged;

        Lines(PrintWriter out) {
            this.out = out;
        }

        @Override
        public void record(String file, long offset, int id, int kind, long slotFrom, long slotTo, Bytes body) {
            if (isLeftOut(id, slotFrom, slotTo)) {
                return;
            }
            try {
                RecordText text = RecordText.of(kind, body);
                BatchText batch = commands && text.batch() != null ? BatchText.of(text.batch()) : null;
                if (output().isJson()) {
                    print(file, offset, id, slotFrom, slotTo, text, batch);
                } else {
                    out.println(file + ":" + offset + " group " + id + slots(slotFrom, slotTo) + " " + text.kind()
                            + (text.detail().isEmpty() ? "" : " " + text.detail()) + value(text.value()));
                    if (batch != null) {
                        batch.print(out);
                    }
                }
            } catch (WireException e) {
                damage(file, offset, "kind " + kind + ", " + body + ", cannot be understood: " + e.getMessage());
            }
        }

        @Override
        public void encryptedRecord(
                String file, long offset, int id, int kind, long slotFrom, long slotTo, int bodyBytes, String keyId) {
            if (isLeftOut(id, slotFrom, slotTo)) {
                return;
            }
            if (!output().isJson()) {
                output().line(file + ":" + offset + " group " + id + slots(slotFrom, slotTo) + " kind " + kind + ", "
                        + bodyBytes + " bytes, encrypted with key '" + keyId + "'");
                return;
            }
            output().json(json -> {
                json.writeStartObject();
                json.writeStringProperty("file", file);
                json.writeNumberProperty("offset", offset);
                json.writeNumberProperty("group", id);
                json.writeStringProperty("kind", String.valueOf(kind));
                json.writeNumberProperty("slotFrom", slotFrom);
                json.writeNumberProperty("slotTo", slotTo);
                json.writeNumberProperty("bytes", bodyBytes);
                json.writeStringProperty("encryptedWith", keyId);
                json.writeEndObject();
            });
        }

        private boolean isLeftOut(int id, long slotFrom, long slotTo) {
            // The program that reads the output has closed the pipe, as `head` does after its last line.
            if (out.checkError()) {
                throw new CommandFailed(CommandFailed.FAILED, "");
            }
            return (group != 0 && id != group) || slotTo < from || slotFrom > to;
        }

        private void print(
                String file,
                long offset,
                int id,
                long slotFrom,
                long slotTo,
                RecordText text,
                @Nullable BatchText batch) {
            output().json(json -> {
                json.writeStartObject();
                json.writeStringProperty("file", file);
                json.writeNumberProperty("offset", offset);
                json.writeNumberProperty("group", id);
                json.writeStringProperty("kind", text.kind());
                json.writeNumberProperty("slotFrom", slotFrom);
                json.writeNumberProperty("slotTo", slotTo);
                json.writeStringProperty("detail", text.detail());
                Bytes value = text.value();
                if (value != null) {
                    json.writeNumberProperty("valueBytes", value.length());
                    if (values) {
                        json.writeStringProperty("value", hex(value));
                    }
                }
                if (batch != null) {
                    batch.write(json);
                }
                json.writeEndObject();
            });
        }

        @Override
        public void damage(String file, long offset, String what) {
            damaged = true;
            Damage found = new Damage(file, offset, what);
            if (!output().isJson()) {
                out.println("DAMAGED: " + found);
                return;
            }
            output().json(json -> {
                json.writeStartObject();
                json.writeStringProperty("file", file);
                json.writeNumberProperty("offset", offset);
                json.writeStringProperty("damage", what);
                json.writeEndObject();
            });
        }

        private String slots(long slotFrom, long slotTo) {
            return slotTo == 0 ? "" : slotFrom == slotTo ? " slot " + slotTo : " slots " + slotFrom + " to " + slotTo;
        }

        private String value(@Nullable Bytes value) {
            return value == null ? "" : ", " + value.length() + " bytes" + (values ? " " + hex(value) : "");
        }

        private String hex(Bytes value) {
            return HexFormat.of().formatHex(value.array(), value.offset(), value.offset() + value.length());
        }
    }
}
