package dev.multipaxos.testkit;

import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Launcher;
import java.io.File;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs an application in a class loader of its own, on a thread that outlives it. The test needs a new JVM, because
 * the JDK's shared threads keep only the class loader that has started them.
 */
@Tag("slow")
class RedeployTest {

    @Test
    void the_class_loader_of_closed_nodes_and_hosts_is_collected() {
        // The JDK caches method handles in soft references. The option clears them as a shortage of memory would.
        Launcher.java(Container.class)
                .options(Launcher.SHORT_RUN)
                .options("-XX:SoftRefLRUPolicyMSPerMB=0")
                .run()
                .assertCode(0);
    }

    /** Deploys the application, and waits until its class loader has been collected. */
    public static final class Container {
        private Container() {}

        public static void main(String[] args) throws Exception {
            WeakReference<ClassLoader> loader = deploy();
            Await.until("the collection of the class loader", () -> {
                System.gc();
                return loader.get() == null;
            });
        }

        private static WeakReference<ClassLoader> deploy() throws Exception {
            List<URL> path = new ArrayList<>();
            for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
                path.add(new File(entry).toURI().toURL());
            }
            ClassLoader own = Thread.currentThread().getContextClassLoader();
            try (var loader = new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
                Thread.currentThread().setContextClassLoader(loader);
                loader.loadClass(Application.class.getName()).getMethod("run").invoke(null);
                return new WeakReference<>(loader);
            } finally {
                Thread.currentThread().setContextClassLoader(own);
            }
        }
    }

    /** Uses a node and a host, including a call that has a timeout. */
    public static final class Application {
        private Application() {}

        public static void run() {
            try (Cluster cluster = new Cluster(2).overTcp().startAll()) {
                cluster.node(1).propose(1L).join();
                cluster.node(1).checkStopSafety(Cluster.LONG).join();
            }
            try (PaxosHost host = PaxosHost.builder()
                    .member(1, Membership.of("1=local:1"))
                    .storage(new MemoryStorage())
                    .transport(new LocalNetwork(1).transport(1))
                    .types(Hosts.COUNTER)
                    .start()) {
                host.create(Hosts.COUNTER, "a").join().propose(1L).join();
            }
        }
    }
}
