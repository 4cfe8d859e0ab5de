package io.lumeo.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/// The cluster and the simulator once more, in a class loader of their own, with a fault compiled
/// in. Production code has no switches for that.
final class MutantClassLoader extends ClassLoader {
  private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();

  /// Shared, because it keeps the class path open.
  private static final StandardJavaFileManager FILES =
      COMPILER.getStandardFileManager(null, Locale.ROOT, UTF_8);

  private final Map<String, ByteArrayOutputStream> compiled = new HashMap<>();

  private final Class<?> history;

  MutantClassLoader(PlantedFault fault) throws IOException {
    super(MutantClassLoader.class.getClassLoader());
    history = fault.history();
    compile(fault.sources());
  }

  /// The promise that the history of a seed finds broken, if any.
  Optional<String> verdict(long seed) throws ReflectiveOperationException {
    return verdict(loadClass(history.getName()), seed);
  }

  /// The same without the fault.
  Optional<String> verdictOfTheOriginal(long seed) throws ReflectiveOperationException {
    return verdict(history, seed);
  }

  private static Optional<String> verdict(Class<?> history, long seed)
      throws ReflectiveOperationException {
    var verdict = history.getDeclaredMethod("verdict", long.class);
    verdict.setAccessible(true);
    return ((Optional<?>) verdict.invoke(null, seed)).map(String::valueOf);
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (!name.matches(
        "io\\.lumeo\\.(simulation|cluster\\.(gateway|files|master|metadata|datanode))\\..*")) {
      return super.loadClass(name, resolve);
    }
    var loaded = findLoadedClass(name);
    if (loaded != null) {
      return loaded;
    }
    var changed = compiled.get(name);
    try (var original = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
      var bytes = changed != null ? changed.toByteArray() : original.readAllBytes();
      return defineClass(name, bytes, 0, bytes.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  private void compile(Map<String, String> sources) {
    var units = new ArrayList<JavaFileObject>();
    sources.forEach((name, text) ->
        units.add(SimpleJavaFileObject.forSource(uri(name, JavaFileObject.Kind.SOURCE), text)));
    var output =
        new ForwardingJavaFileManager<>(FILES) {
          @Override
          public JavaFileObject getJavaFileForOutput(
              Location location, String name, JavaFileObject.Kind kind, FileObject sibling) {
            return new SimpleJavaFileObject(uri(name, kind), kind) {
              @Override
              public OutputStream openOutputStream() {
                return compiled.computeIfAbsent(name, _ -> new ByteArrayOutputStream());
              }
            };
          }
        };
    var messages = new StringWriter();
    var options = List.of("-proc:none", "-cp", System.getProperty("java.class.path"));
    if (!COMPILER.getTask(messages, output, null, options, null, units).call()) {
      throw new AssertionError("the planted fault does not compile:\n" + messages);
    }
  }

  private static URI uri(String className, JavaFileObject.Kind kind) {
    return URI.create("planted:///" + className.replace('.', '/') + kind.extension);
  }
}
