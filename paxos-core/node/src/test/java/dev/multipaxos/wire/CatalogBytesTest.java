package dev.multipaxos.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.catalog.CatalogCodec;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.HostEntry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the encodings of formats 2 and 3 of the catalog (the list of all groups and their hosts). They must never
 * change. {@link HostBytesTest} covers format 1.
 */
class CatalogBytesTest {

    private static final HostEntry WITNESS = new HostEntry(2, 0x77, List.of(), 9, false, "z", HostEntry.Role.WITNESS);
    private static final String WITNESS_HEX = "0802 117700000000000000 2009 32017a 3802";

    private static byte[] hex(String text) {
        return HexFormat.of().parseHex(text.replace(" ", ""));
    }

    private static CatalogCodec.State read(byte[] bytes) throws IOException {
        return CatalogCodec.read(new ByteArrayInputStream(bytes));
    }

    private static void assertCommand(CatalogCommand command, String golden) throws IOException {
        assertThat(CatalogCodec.encode(command).toArray()).inHexadecimal().isEqualTo(hex(golden));
        assertThat(CatalogCodec.decodeCommand(Bytes.wrap(hex(golden)))).isEqualTo(command);
    }

    @Test
    void commands_match_their_golden_bytes() throws IOException {
        assertCommand(new CatalogCommand.Announce(WITNESS), "0a12" + WITNESS_HEX);
        assertCommand(
                new CatalogCommand.Announce(new HostEntry(1, 0, List.of(), 0, false, "", HostEntry.Role.FULL)),
                "0a04 0801 3801");
        assertCommand(new CatalogCommand.Create("t", "a", 1, List.of(1), true), "120d 0a0174 120161 1801 220101 2801");
        assertCommand(new CatalogCommand.Upgrade(List.of(1, 2)), "5204 0a020102");
        assertCommand(new CatalogCommand.Resize("a", 5, List.of(1)), "5a08 120161 1805 220101");
        assertCommand(new CatalogCommand.Cancel("a"), "6203 0a0161");
        assertCommand(new CatalogCommand.Dropped(5, 10_002), "6a05 0805 10924e");
        assertCommand(new CatalogCommand.Repair(List.of(1)), "7203 120101");
    }

    @Test
    void a_resize_to_no_replicas_and_an_unknown_role_are_refused() {
        for (String bytes : List.of("5a03 120161", "0a04 0801 3803")) {
            assertThatThrownBy(() -> CatalogCodec.decodeCommand(Bytes.wrap(hex(bytes))))
                    .isInstanceOf(WireException.class);
        }
    }

    @Test
    void the_state_matches_its_golden_bytes_and_truncations_and_later_formats_are_refused() throws IOException {
        GroupEntry group = GroupEntry.bootstrapped(5, "t", "a", List.of(1), 3)
                .movingTo(List.of(1, 2), 6)
                .wanting(2);
        CatalogCodec.State state = new CatalogCodec.State(6, List.of(WITNESS), List.of(group), true);
        byte[] golden = hex("08 0806 1001 1801 2002 12" + WITNESS_HEX
                + "27 0805 120174 1a0161 220101 2a0408011005 2a0508924e1006 4002 4801 5209 0806 120101 1803 2002");
        ByteArrayOutputStream out = new ByteArrayOutputStream();

        CatalogCodec.write(state, out);

        assertThat(out.toByteArray()).inHexadecimal().isEqualTo(golden);
        assertThat(read(golden)).isEqualTo(state);
        for (int length = 0; length < golden.length; length++) {
            byte[] part = Arrays.copyOf(golden, length);
            assertThatThrownBy(() -> read(part)).isInstanceOf(IOException.class);
        }
        assertThatThrownBy(() -> read(hex("02 2004"))).hasMessageContaining("a catalog of format 4");
    }

    @Test
    void the_commands_of_format_3_match_their_golden_bytes() throws IOException {
        assertCommand(
                new CatalogCommand.CreatePlaced("t", "a", List.of(1, 3), GroupEntry.Seed.NONE),
                "7a0c 0a0174 120161 1a020103 2200");
        assertCommand(new CatalogCommand.Place("a", List.of(2)), "820106 120161 1a0102");
        assertCommand(new CatalogCommand.Failed(5, new GroupEntry.Failure(2, "x")), "8a0109 0805 1205 0802 120178");
        assertCommand(new CatalogCommand.Replace(3, 4), "920104 1003 1804");
    }

    @Test
    void a_state_of_format_3_matches_its_golden_bytes() throws IOException {
        GroupEntry group = GroupEntry.bootstrapped(5, "t", "a", List.of(1), GroupEntry.PLACED)
                .failed(new GroupEntry.Failure(2, "x"));
        CatalogCodec.State state = new CatalogCodec.State(6, List.of(WITNESS.succeededBy(4)), List.of(group), true);
        byte[] golden = hex("08 0806 1001 1801 2003 14" + WITNESS_HEX + "4004"
                + "25 0805 120174 1a0161 220101 2a0408011005 40ffffffffffffffffff01 5200 6205 0802 120178");
        ByteArrayOutputStream out = new ByteArrayOutputStream();

        CatalogCodec.write(state, out);

        assertThat(out.toByteArray()).inHexadecimal().isEqualTo(golden);
        assertThat(read(golden)).isEqualTo(state);
    }
}
