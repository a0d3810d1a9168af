package dev.multipaxos.runtime.host.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.proto.HostProto;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/**
 * Checks that a catalog (the list of all groups and their hosts) of format 1 behaves exactly as in the versions that
 * knew no other format. During a rolling upgrade, those versions and this version execute the same log and compare
 * their results.
 */
class FirstFormatTest {

    /** The checksum of all responses and snapshots, as computed by the library of commit e922fe5f. */
    private static final long CHECKSUM = 1_037_311_620L;

    private static final int HOSTS = 7;

    private record At(long slot, Instant logTime) implements StateMachine.Context {}

    @Test
    void random_logs_give_the_responses_and_snapshots_of_earlier_versions() throws IOException {
        assertThat(checksum(false)).isEqualTo(CHECKSUM);
    }

    @Test
    void a_catalog_that_is_restored_from_its_snapshot_after_each_command_behaves_in_the_same_way() throws IOException {
        assertThat(checksum(true)).isEqualTo(CHECKSUM);
    }

    private static long checksum(boolean restores) throws IOException {
        CRC32C checksum = new CRC32C();
        for (int seed = 0; seed < 60; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            Catalog catalog = new Catalog();
            CatalogMachine machine = new CatalogMachine(catalog);
            for (int slot = 1; slot <= 200; slot++) {
                Bytes command = Bytes.wrap(command(random, catalog, slot).toByteArray());
                var answer = machine.apply(new At(slot, Instant.EPOCH), CatalogMachine.COMMANDS.decode(command));
                ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
                machine.snapshot().writeTo(snapshot);
                checksum.update(CatalogMachine.RESULTS.encode(answer).toArray());
                checksum.update(snapshot.toByteArray());
                if (restores) {
                    catalog = new Catalog();
                    machine = new CatalogMachine(catalog);
                    machine.restore(new ByteArrayInputStream(snapshot.toByteArray()));
                }
            }
        }
        return checksum.getValue();
    }

    private static HostProto.CatalogCommand command(SplittableRandom random, Catalog catalog, int slot) {
        HostProto.CatalogCommand.Builder command = HostProto.CatalogCommand.newBuilder();
        String name = "g" + random.nextInt(8);
        var group = catalog.group(name);
        int id = group == null ? 1 : group.id();
        int host = 1 + random.nextInt(HOSTS);
        List<Integer> heard = IntStream.rangeClosed(1, HOSTS)
                .filter(one -> catalog.host(one) == null ? random.nextInt(8) == 0 : random.nextInt(4) > 0)
                .boxed()
                .toList();
        switch (slot < 8 ? 0 : random.nextInt(20)) {
            case 0, 1 ->
                command.getAnnounceBuilder()
                        .setId(host)
                        .setStorageId(random.nextInt(20) == 0 ? 99 : host)
                        .addTypes(random.nextInt(8) == 0 ? "u" : "t")
                        .setGroupsMax(random.nextInt(3, 12));
            case 2, 3, 4 ->
                command.getCreateBuilder()
                        .setType(random.nextInt(8) == 0 ? "u" : "t")
                        .setName(name)
                        .setReplicas(random.nextInt(1, 6))
                        .addAllHeard(heard);
            case 5 -> command.getRemoveBuilder().setName(name).setForce(random.nextInt(4) == 0);
            case 6, 7, 8 -> command.getEndedBuilder().setGroup(id).setNumber(host);
            case 9, 10, 11, 12 ->
                command.getMoveBuilder().setName(name).setFrom(host).setTo(1 + random.nextInt(HOSTS));
            case 13, 14, 15 ->
                command.getMovedBuilder()
                        .setGroup(id)
                        .setNumber(group == null ? 1 : group.newest().number() - random.nextInt(4) / 3);
            case 16 -> command.getPreferBuilder().setName(name).setTo(host - 1);
            case 17 -> command.getRetireBuilder().setHost(host / 2 + 5).addAllHeard(heard);
            default -> command.getSpreadBuilder().addAllHeard(heard);
        }
        return command.build();
    }
}
