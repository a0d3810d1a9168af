package dev.multipaxos.spring;

import dev.multipaxos.util.OneLineLog;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the listener beans for a member that is about to start. A listener that injects the member cannot exist yet,
 * so a stand-in keeps its events until Spring has created all beans. Spring destroys such a listener before the
 * member, so the stand-in drops the events after that.
 */
final class ListenerBeans implements SmartInitializingSingleton {
    private final ConfigurableListableBeanFactory beans;
    private final ShutdownGate gate;
    private final List<Runnable> connections = new ArrayList<>(); // owned by the thread that refreshes the context

    ListenerBeans(ConfigurableListableBeanFactory beans, ShutdownGate gate) {
        this.beans = beans;
        this.gate = gate;
    }

    /** {@return a listener for each bean of the type, sorted by Spring's order} */
    <L> List<L> of(Class<L> type) {
        // This method of Spring skips the beans that need a bean that is currently being created.
        Map<String, L> existing = beans.getBeansOfType(type);
        return Stream.of(beans.getBeanNamesForType(type))
                .sorted(Comparator.comparingInt(name -> order(name, existing.get(name))))
                .map(name -> {
                    L bean = existing.get(name);
                    return bean == null || beans.isCurrentlyInCreation(name) ? standIn(type, name) : bean;
                })
                .toList();
    }

    private int order(String name, @Nullable Object bean) {
        if (bean instanceof Ordered ordered) {
            return ordered.getOrder();
        }
        Order order = beans.findAnnotationOnBean(name, Order.class);
        return order == null ? Ordered.LOWEST_PRECEDENCE : order.value();
    }

    @SuppressWarnings("ReferenceEquality")
    private <L> L standIn(Class<L> type, String name) {
        Backlog backlog = new Backlog();
        CompletableFuture<L> bean = new CompletableFuture<>();
        connections.add(() -> {
            bean.complete(beans.getBean(name, type));
            // A listener is allowed to block, which must not delay the application's startup.
            Thread thread = new Thread(backlog::drain, "paxos-listener-" + name);
            thread.setDaemon(true);
            thread.start();
        });
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) -> {
                    if (method.getDeclaringClass() == Object.class) {
                        return method.getName().equals("equals") ? self == arguments[0] : method.invoke(name);
                    }
                    Runnable delivery = () ->
                            deliver(name, bean.join(), method, Objects.requireNonNullElse(arguments, new Object[0]));
                    if (!backlog.offer(delivery)) {
                        delivery.run();
                    }
                    return null;
                }));
    }

    private void deliver(String name, Object listener, Method event, Object[] arguments) {
        if (gate.isClosed()) {
            return;
        }
        try {
            ReflectionUtils.invokeMethod(event, listener, arguments);
        } catch (RuntimeException | Error e) {
            OneLineLog.of(ListenerBeans.class)
                    .warn("the listener bean {} threw an exception in {}", name, event.getName(), e);
        }
    }

    @Override
    public void afterSingletonsInstantiated() {
        connections.forEach(Runnable::run);
    }
}
