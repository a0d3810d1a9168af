package dev.multipaxos.examples.container;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.ContainerImage;
import dev.multipaxos.fixtures.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the entry point of the container image. */
@Tag("extended")
@EnabledOnOs(OS.LINUX)
class MemberImageIT {

    @Test
    void the_member_serves_without_privileges_on_a_read_only_root(@TempDir Path root) throws IOException {
        ContainerImage image = new ContainerImage(root, "examples");
        List<String> addresses = Ports.freeAddresses(2);
        String own = addresses.get(0);
        String http = addresses.get(1);
        ChildProcess member = image.launcher(image.entryPoint())
                .environment(variables -> {
                    variables.putAll(Map.of("ADDRESSES", own, "OWN_ADDRESS", own, "LISTEN", own, "HTTP", http));
                    variables.put("JDK_JAVA_OPTIONS", "-Xshare:on"); // Java fails if it cannot use the class archive.
                    variables.put("SEGMENT_BYTES", Integer.toString(1 << 20));
                })
                .start();
        try {
            await().atMost(Pod.TIMEOUT)
                    .failFast("the member has exited", () -> !member.isAlive())
                    .ignoreExceptions() // The member is not listening yet, or is not ready.
                    .until(() -> !get(http, "/ready").isEmpty());

            assertThat(get(http, "/add")).isEqualTo("1\n");
            assertThat(member.output()).as("the native library was loaded").contains("with native epoll");
        } finally {
            member.kill();
            System.out.print(member.output());
        }
    }

    private static String get(String address, String path) throws IOException {
        try (InputStream body = URI.create("http://" + address + path)
                .toURL()
                .openConnection(Proxy.NO_PROXY)
                .getInputStream()) {
            return new String(body.readAllBytes(), UTF_8);
        }
    }
}
