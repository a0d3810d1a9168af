package dev.multipaxos.spring;

import static dev.multipaxos.spring.Applications.node;
import static dev.multipaxos.spring.Applications.oneMember;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosNode;
import dev.multipaxos.rocksdb.RocksStateMachine;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.rocksdb.RocksTransaction;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.annotation.Bean;

class StoreTest {
    static class Names extends RocksStateMachine<String, Boolean> {
        final AtomicInteger closings = new AtomicInteger();

        Names(RocksStore store) {
            super(store.withFamilies("names"));
        }

        @Override
        protected Boolean apply(Context at, String name, RocksTransaction transaction) {
            boolean isNew = transaction.get("names", name.getBytes(UTF_8)) == null;
            transaction.put("names", name.getBytes(UTF_8), new byte[0]);
            return isNew;
        }

        @Override
        public void close() {
            closings.incrementAndGet();
            super.close();
        }
    }

    static class NamesFromAMethod {
        @Bean
        Names names(RocksStore store) {
            return new Names(store);
        }
    }

    @Test
    void theStoreIsInTheDataDirectoryAndOnlyTheNodeClosesIt(@TempDir Path directory) {
        var application = oneMember().withPropertyValues("multipaxos.directory=" + directory);
        Names[] started = new Names[2];
        application.withBean(Names.class).run(context -> {
            started[0] = context.getBean(Names.class);
            assertThat(node(context).propose("ann").join()).isEqualTo(true);
            node(context).snapshot().join();
        });
        application.withUserConfiguration(NamesFromAMethod.class).run(context -> {
            started[1] = context.getBean(Names.class);
            assertThat(node(context).propose("ann").join()).isEqualTo(false);
        });
        assertThat(directory.resolve("store")).isNotEmptyDirectory();
        assertThat(started).extracting(names -> names.closings.get()).containsExactly(1, 1);
    }

    @Test
    void propertiesDescribeTheStore(@TempDir Path directory) {
        oneMember()
                .withPropertyValues(
                        "multipaxos.directory=" + directory.resolve("data"),
                        "multipaxos.store.directory=" + directory.resolve("names"),
                        "multipaxos.store.families[0]=a",
                        "multipaxos.store.families[1]=b",
                        "multipaxos.store.memoryBytes=32MiB")
                .withBean(Names.class)
                .run(context -> {
                    Names names = context.getBean(Names.class);
                    assertThat(names.storeDirectory()).isEqualTo(directory.resolve("names"));
                    assertThat(names.property("b", "rocksdb.block-cache-capacity"))
                            .isEqualTo(Long.toString(32 << 20));
                });
    }

    @Test
    void anInvalidValueIsReportedWithItsKey() {
        for (String property : new String[] {
            "multipaxos.store.memory-bytes=much",
            "multipaxos.store.directory=~/a",
            "multipaxos.store.families=\"a\", b",
            "multipaxos.store.families=a, b # two"
        }) {
            oneMember()
                    .withPropertyValues(property)
                    .withBean(Names.class)
                    .run(context -> assertThat(context)
                            .getFailure()
                            .hasStackTraceContaining(property.substring(0, property.indexOf('='))));
        }
    }

    @Test
    void aMisspelledKeyIsAnsweredWithTheKeysOfTheStore() {
        oneMember()
                .withPropertyValues("multipaxos.store.familes=a")
                .withBean(Names.class)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("multipaxos.store.families"));
    }

    @Test
    void theDataDirectoryIsRefusedAsTheDirectoryOfTheStore(@TempDir Path directory) {
        oneMember()
                .withPropertyValues("multipaxos.directory=" + directory, "multipaxos.store.directory=" + directory)
                .withBean(Names.class)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("needs its own directory"));
    }

    @Test
    @Tag("slow")
    void aTemporaryMemberIgnoresTheSettingsOfTheProductionDirectories(@TempDir Path directory) {
        oneMember()
                .withPropertyValues(
                        "multipaxos.id=",
                        "multipaxos.members=",
                        "multipaxos.cluster=orders",
                        "multipaxos.addresses=127.0.0.1:0",
                        "multipaxos.allow-bootstrap=false",
                        "multipaxos.require-marker=VOLUME",
                        "multipaxos.store.directory=" + directory)
                .withBean(Names.class)
                .run(context -> assertThat(node(context).propose("ann").join()).isEqualTo(true));
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void aDisabledStarterStartsNoMemberButTheStateMachineGetsItsStore() {
        oneMember()
                .withPropertyValues("multipaxos.enabled=off", "multipaxos.address=${UNDEFINED}")
                .withBean(Names.class)
                .run(context -> assertThat(context).hasSingleBean(Names.class).doesNotHaveBean(PaxosNode.class));
    }
}
