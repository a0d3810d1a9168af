package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException.StartFailed;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.spi.Transport;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

/** Checks that a missing dependency is reported by name before any data is written. */
class LibrariesTest {

    /** Starts a node in a class loader that has only some of the dependencies. */
    static final class Application implements Callable<String> {
        @Override
        public String call() {
            MemoryStorage disk = new MemoryStorage();
            Transport unused = (Transport) Proxy.newProxyInstance(
                    Transport.class.getClassLoader(), new Class<?>[] {Transport.class}, (proxy, method, given) -> null);
            try (PaxosNode<Long, Long> node = PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                    .member(1, Membership.of("1=db1:7001"))
                    .storage(disk)
                    .transport(unused)
                    .start()) {
                return "it runs: " + node.status();
            } catch (StartFailed e) {
                return (disk.foundingRecord().length() == 0 ? "" : "after it was formatted: ") + e.getMessage();
            }
        }
    }

    private static String startWith(Class<?>... libraries) throws Exception {
        URL[] places = Stream.concat(
                        Stream.of(
                                PaxosNode.class,
                                Transport.class,
                                MemoryStorage.class,
                                Counter.class,
                                LibrariesTest.class),
                        Stream.of(libraries))
                .map(LibrariesTest::location)
                .toArray(URL[]::new);
        try (URLClassLoader loader = new URLClassLoader(places, null)) {
            var made = loader.loadClass(Application.class.getName()).getDeclaredConstructor();
            made.setAccessible(true);
            return (String) ((Callable<?>) made.newInstance()).call();
        }
    }

    /** {@return the directory or JAR from which a class was loaded, whether or not it is in a module} */
    private static URL location(Class<?> type) {
        String file = type.getName().replace('.', '/') + ".class";
        String found = String.valueOf(type.getResource("/" + file));
        try {
            return URI.create(found.substring(0, found.length() - file.length()))
                    .toURL();
        } catch (MalformedURLException e) {
            throw new AssertionError(found, e);
        }
    }

    /** {@return the version that generates the message classes, which is the oldest version that they accept} */
    private static String protocVersion() throws IOException {
        return Files.readString(Path.of("..", "..", "pom.xml")).split("</?protoc\\.version>", -1)[1];
    }

    @Test
    void a_library_that_is_missing_is_named_before_the_storage_is_formatted() throws Exception {
        Class<?> protocolBuffers =
                // The test module cannot import protobuf classes.
                Class.forName("com.google.protobuf.CodedInputStream");
        assertThat(startWith(Logger.class))
                .startsWith("node 1 cannot start: the library needs Protocol Buffers " + protocVersion() + " or ")
                .contains("com.google.protobuf:protobuf-java", "dev.multipaxos:paxos-shaded");
        assertThat(startWith(protocolBuffers)).startsWith("node 1 cannot start: the library needs SLF4J 1.7.36");
    }
}
