package peerbench.paxos;

import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.FileSystemDisk;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.concurrent.Executors;

/** Creates a storage that reads and writes through the page cache, to measure the effect of direct I/O. */
final class PageCacheStorage {
    private PageCacheStorage() {}

    static FileStorage at(Path directory) {
        Disk real = new FileSystemDisk(directory);
        InvocationHandler withoutDirectIo = (proxy, method, arguments) -> {
            try {
                return switch (method.getName()) {
                    case "openPastCache", "forPreallocation" -> null;
                    case "forJournal" -> arguments[1];
                    default -> method.invoke(real, arguments);
                };
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        Disk disk = (Disk)
                Proxy.newProxyInstance(Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, withoutDirectIo);
        return FileStorage.on(disk, Executors.newSingleThreadExecutor(), new SecureRandom()::nextLong);
    }
}
