package dev.multipaxos.spring;

import dev.multipaxos.StateMachine;
import java.lang.reflect.Modifier;
import java.util.stream.Stream;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ClassUtils;

/**
 * Handles a state machine bean that Spring has wrapped in a proxy. The node calls the proxy, so that aspects apply. A
 * {@link dev.multipaxos.StateReader} finds the proxy's target by itself.
 */
final class ProxiedStateMachine {
    private ProxiedStateMachine() {}

    /** {@return the object that holds the state: the bean itself, or the target of its proxies} */
    static Object target(StateMachine<?, ?> bean) {
        Object target = bean;
        while (AopUtils.isAopProxy(target)) {
            target = AopProxyUtils.getSingletonTarget(target);
            if (target == null) {
                throw new IllegalStateException("the state machine bean, a "
                        + AopUtils.getTargetClass(bean).getName()
                        + ", is a proxy without a fixed target, so reads could not see the replicated state:"
                        + " declare the bean as a singleton, without a scoped proxy");
            }
        }
        return target;
    }

    /**
     * {@return the state machine to give to the node} A class proxy cannot override a final method, which would
     * therefore run on the proxy's unset fields. If the node may call such a method, it gets the target instead.
     * Unlike the builder, the starter does so even if the proxy could forward a bridge method, and applications may
     * rely on their aspects staying off.
     */
    @SuppressWarnings("unchecked") // A proxy has the type arguments of its target.
    static <C, R> StateMachine<C, R> callable(StateMachine<C, R> bean) {
        Object target = target(bean);
        boolean hasFinalMethod = Stream.of(ClassUtils.getAllInterfaces(target))
                .filter(StateMachine.class::isAssignableFrom)
                .flatMap(type -> Stream.of(type.getMethods()))
                .map(method -> AopUtils.getMostSpecificMethod(method, target.getClass()))
                .anyMatch(method -> Modifier.isFinal(method.getModifiers()));
        return hasFinalMethod && AopUtils.isCglibProxy(bean) ? (StateMachine<C, R>) target : bean;
    }
}
