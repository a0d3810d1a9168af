package dev.multipaxos.testkit.sim;

import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;

/**
 * Makes a simulated disk thread-safe by serializing all calls to the disk and its files. The simulator has only one
 * thread, so the disk has no lock of its own.
 */
final class SynchronizedDisk {

    private SynchronizedDisk() {}

    static Disk on(Disk disk) {
        return inTurn(Disk.class, disk, disk);
    }

    private static <T> T inTurn(Class<T> type, T target, Object lock) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    try {
                        synchronized (lock) {
                            Object result = method.invoke(target, arguments);
                            return result instanceof DiskFile file ? inTurn(DiskFile.class, file, lock) : result;
                        }
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }
}
