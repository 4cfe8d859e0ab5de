package io.lumeo.agent.process;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;

/// Installs signal handlers.
///
/// The JDK has no other way than `sun.misc.Signal`, which javac warns of wherever it is named; so
/// it is called by name.
public final class SignalHandlers {
  /// The signal that commands send to make an agent reload its configuration. SIGHUP also works,
  /// but stays ignored under `nohup`. This one does not terminate a process that has no handler.
  public static final String RELOAD = "URG";

  private SignalHandlers() {}

  /// Runs `action` on a JDK thread whenever the process receives the signal.
  ///
  /// @param name the signal name without SIG, such as `HUP`
  /// @throws IllegalStateException if this JDK or system cannot handle the signal
  @SuppressWarnings("ReferenceEquality") // a handler equals itself only
  public static void on(String name, Runnable action) {
    try {
      var signal = Class.forName("sun.misc.Signal");
      var handler = Class.forName("sun.misc.SignalHandler");
      InvocationHandler calls =
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "handle" -> {
                  action.run();
                  yield null;
                }
                case "equals" -> proxy == arguments[0];
                case "hashCode" -> System.identityHashCode(proxy);
                default -> name;
              };
      signal
          .getMethod("handle", signal, handler)
          .invoke(
              null,
              signal.getConstructor(String.class).newInstance(name),
              Proxy.newProxyInstance(handler.getClassLoader(), new Class<?>[] {handler}, calls));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot install a handler for signal %s".formatted(name), e);
    }
  }
}
