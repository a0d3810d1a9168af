package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.Codec;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.GroupType;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.ForwardingStorage;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.util.IsolatedTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which starts of a node and of a host are refused, or warn. The transport opens no connection. */
@ParameterizedClass(name = "host: {0}")
@ValueSource(booleans = {false, true})
@Timeout(60)
class StartCheckTest {
    private static final String LOOPBACK = "127.0.0.1:1";

    private enum Identity {
        MEMBER,
        JOIN,
        CLUSTER
    }

    private final boolean isHost;

    @TempDir
    private Path directory;

    // The settings of the next start.
    private Identity identity = Identity.MEMBER;
    private List<String> addresses = List.of("db1:1");
    private @Nullable String bind;
    private @Nullable Boolean allowBootstrap;
    private boolean allowEphemeralStorage;
    private boolean isInProcess;
    private String refusedAddress = "";
    private String fileSystem = "ext4";
    private @Nullable Path store;
    private @Nullable StorageKeys keys;
    private UnaryOperator<FileStorage> storageSettings = UnaryOperator.identity();

    StartCheckTest(boolean isHost) {
        this.isHost = isHost;
    }

    private final class Network extends IsolatedTransport {
        @Override
        public boolean isInProcess() {
            return isInProcess;
        }

        @Override
        public void checkAddress(String address) throws IOException {
            if (address.equals(refusedAddress)) {
                throw new IOException("no plaintext to " + address);
            }
        }
    }

    private final class Machine extends Counter implements StoreReporter {
        @Override
        public @Nullable Path storeDirectory() {
            return store;
        }
    }

    private final class Factory implements GroupType.Factory<DurableStateMachine<Long, Long>>, StoreReporter {
        @Override
        public DurableStateMachine<Long, Long> make(String group, int number) {
            throw new AssertionError("the host has no groups");
        }

        @Override
        public @Nullable Path storeDirectory() {
            return store;
        }
    }

    private Path data() {
        return directory.resolve("data");
    }

    private DurableStorage storage() {
        FileStorage files = keys == null ? FileStorage.at(data()) : FileStorage.at(data(), keys);
        return new ForwardingStorage(storageSettings.apply(files).withSegmentBytes(64 << 10)) {
            @Override
            public String fileSystemType() {
                return fileSystem;
            }
        };
    }

    private Membership membership() {
        return Membership.of(addresses.stream()
                .map(address -> new Member(addresses.indexOf(address) + 1, address))
                .toList());
    }

    /** Starts the member, closes it, and returns the health that it had. */
    private NodeHealth start() {
        String own = addresses.getFirst();
        if (isHost) {
            GroupType<?, Long, Long> type = store == null
                    ? GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64())
                    : GroupType.stored("counter", new Factory(), Codec.int64(), Codec.int64());
            PaxosHost.Builder builder = PaxosHost.builder()
                    .types(type)
                    .storage(storage())
                    .transport(new Network())
                    .allowEphemeralStorage(allowEphemeralStorage);
            switch (identity) {
                case MEMBER -> builder.member(1, membership());
                case JOIN -> builder.join(new Member(1, own), addresses.getLast());
                case CLUSTER -> builder.cluster("orders", addresses, own);
            }
            if (allowBootstrap != null) {
                builder.allowBootstrap(allowBootstrap);
            }
            try (PaxosHost host = (bind == null ? builder : builder.bind(bind)).start()) {
                return host.status().health();
            }
        }
        var builder = PaxosNode.builder(new Machine(), Codec.int64(), Codec.int64())
                .storage(storage())
                .transport(new Network())
                .allowEphemeralStorage(allowEphemeralStorage);
        switch (identity) {
            case MEMBER -> builder.member(1, membership());
            case JOIN -> builder.join(new Member(1, own), addresses.getLast());
            case CLUSTER -> builder.cluster("orders", addresses, own);
        }
        if (allowBootstrap != null) {
            builder.allowBootstrap(allowBootstrap);
        }
        try (var node = (bind == null ? builder : builder.bind(bind)).start()) {
            return node.status().health();
        }
    }

    private void assertRefused(String... texts) {
        assertThatThrownBy(this::start)
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContainingAll(texts);
    }

    private void assertStartsWith(Reason... warnings) {
        assertThat(start().problems())
                .extracting(NodeHealth.Problem::reason)
                .filteredOn(reason -> reason == Reason.BOOTSTRAP_ALLOWED || reason == Reason.STORAGE_EPHEMERAL)
                .containsExactlyInAnyOrder(warnings);
    }

    @Test
    void the_transport_may_refuse_each_address_of_the_settings_before_a_file_exists() {
        addresses = List.of("db1:1", "db2:1");
        bind = "0.0.0.0:1";
        for (Identity each : Identity.values()) {
            identity = each;
            for (String address : List.of("0.0.0.0:1", "db1:1", "db2:1")) {
                refusedAddress = address;
                assertRefused("no plaintext to " + address);
            }
        }
        assertThat(data()).doesNotExist();
    }

    @Test
    void the_stored_membership_counts_although_the_settings_name_only_loopback() {
        addresses = List.of(LOOPBACK, "db2:1");
        allowBootstrap = true;
        start();
        identity = Identity.CLUSTER;
        addresses = List.of(LOOPBACK);

        refusedAddress = "db2:1";
        assertRefused("no plaintext to db2:1");

        refusedAddress = "";
        assertStartsWith(Reason.BOOTSTRAP_ALLOWED);
    }

    @Test
    void a_member_with_a_fixed_id_bootstraps_beyond_loopback_only_if_allowed_and_then_warns() {
        assertRefused("is empty", "paxos init");
        addresses = List.of(LOOPBACK);
        bind = "0.0.0.0:1";
        assertRefused("is empty", "paxos init");
        assertThat(data()).isEmptyDirectory();

        allowBootstrap = true;
        assertStartsWith(Reason.BOOTSTRAP_ALLOWED);
        identity = Identity.JOIN; // It never bootstraps.
        assertStartsWith();
        identity = Identity.MEMBER;
        allowBootstrap = null;
        assertStartsWith();
        allowBootstrap = false;
        assertStartsWith();
    }

    @ParameterizedTest
    @ValueSource(strings = {LOOPBACK, "localhost:1", "[::1]:1", "in-process:1"})
    void a_local_member_bootstraps_anywhere_unless_that_is_forbidden(String address) {
        addresses = List.of(address);
        isInProcess = address.startsWith("in-process");
        fileSystem = "tmpfs";
        allowBootstrap = false;
        assertRefused("allowBootstrap(false) forbids");

        allowBootstrap = null;
        assertStartsWith();
        allowBootstrap = true;
        assertStartsWith();
    }

    @ParameterizedTest
    @ValueSource(strings = {"tmpfs", "ramfs", "overlay"})
    void an_ephemeral_file_system_refuses_a_new_member_and_warns_one_with_data(String type) {
        fileSystem = type;
        allowBootstrap = true;
        for (Identity each : Identity.values()) {
            identity = each;
            assertRefused(data() + " is on " + type, "allowEphemeralStorage(true)");
        }

        identity = Identity.MEMBER;
        allowEphemeralStorage = true;
        assertStartsWith(Reason.BOOTSTRAP_ALLOWED);
        allowBootstrap = null;
        allowEphemeralStorage = false;
        assertStartsWith(Reason.STORAGE_EPHEMERAL);
    }

    @Test
    void the_real_file_system_of_a_store_or_a_directory_is_found_before_they_exist() throws IOException {
        Path memory = Path.of("/dev/shm");
        assumeTrue(Files.exists(memory) && Files.getFileStore(memory).type().equals("tmpfs"), "tmpfs is not available");
        store = memory.resolve("absent/store");
        allowBootstrap = true;

        assertRefused(store + " is on tmpfs");
        assertThat(FileStorage.at(memory.resolve("absent/log")).fileSystemType())
                .isEqualTo("tmpfs");
    }

    @Test
    void a_member_with_keys_and_a_store_starts_only_after_a_choice() throws IOException {
        addresses = List.of(LOOPBACK);
        keys = StorageKeys.file(Files.writeString(directory.resolve("keys"), "k1 " + "1".repeat(64) + "\n"));
        store = directory.resolve("store");
        for (Identity each : Identity.values()) {
            identity = each;
            assertRefused(store.toString(), "withEncryptedStores()", "withClearStores()");
        }
        assertThat(data()).doesNotExist();

        identity = Identity.MEMBER;
        storageSettings = FileStorage::withEncryptedStores;
        assertStartsWith();
        storageSettings = FileStorage::withClearStores;
        assertStartsWith();
        storageSettings = UnaryOperator.identity();
        assertRefused("withEncryptedStores()");
    }
}
