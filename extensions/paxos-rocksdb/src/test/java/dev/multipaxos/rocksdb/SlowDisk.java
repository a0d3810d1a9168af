package dev.multipaxos.rocksdb;

import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.spi.DurableStorage;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;

/** Delays every fsync of a storage a little, and one fsync for longer than an election timeout. Thread-safe. */
final class SlowDisk {
    private static final Duration DELAY = Duration.ofMillis(5);
    private static final Duration STALL = Duration.ofMillis(700);

    private volatile boolean isStallDue;

    DurableStorage under(DurableStorage storage) {
        return (DurableStorage) Proxy.newProxyInstance(
                DurableStorage.class.getClassLoader(),
                new Class<?>[] {DurableStorage.class},
                (proxy, method, arguments) -> {
                    if (method.getName().equals("sync")) {
                        delay();
                    }
                    try {
                        return method.invoke(storage, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    private void delay() throws InterruptedException {
        if (isStallDue) {
            Thread.sleep(STALL.toMillis());
            isStallDue = false;
        } else {
            Thread.sleep(DELAY.toMillis());
        }
    }

    /** Stalls the fsync that a write causes, and waits until the stall has ended. */
    void stall(Runnable write) {
        isStallDue = true;
        write.run();
        Cluster.await(GrownCluster.LONG, () -> !isStallDue);
    }
}
