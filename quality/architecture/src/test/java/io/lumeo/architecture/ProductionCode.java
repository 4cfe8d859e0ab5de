package io.lumeo.architecture;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// The compiled main classes of every module, and their sources.
final class ProductionCode {
  /// The top-level directories, lowest first.
  static final List<String> LAYERS =
      List.of(
          "base", "engine", "net", "storage", "cluster", "drivers", "operations", "app", "quality");

  static final Path ROOT = Path.of(System.getProperty("lumeo.root")).toAbsolutePath();

  /// The import is slow, and tests of the sources do not need it.
  private static final class Imported {
    static final JavaClasses CLASSES =
        new ClassFileImporter()
            .withImportOption(location ->
                !location.contains("jmh_generated")
                    && !location.contains("RecordBuilder")
                    && !location.contains("/grpc/generated/"))
            .importPaths(outputs());
  }

  private ProductionCode() {}

  /// The main classes of all modules. Tests and generated code are exempt.
  static JavaClasses classes() {
    return Imported.CLASSES;
  }

  /// The modules, as directories with main sources.
  static List<Path> modules() {
    var modules = new ArrayList<Path>();
    for (var parent : LAYERS) {
      for (var directory : list(ROOT.resolve(parent))) {
        if (Files.isDirectory(sources(directory))) {
          modules.add(directory.normalize());
        }
      }
    }
    return modules;
  }

  /// The `.java` files of all modules that declare a class of their name.
  static List<Path> sourceFiles() {
    var files = new ArrayList<Path>();
    for (var module : modules()) {
      files.addAll(
          walk(
              sources(module),
              file ->
                  file.toString().endsWith(".java")
                      && !file.getFileName().toString().contains("-")));
    }
    return files;
  }

  /// The `.class` files of all modules.
  static List<Path> classFiles() {
    return outputs().stream()
        .flatMap(output -> walk(output, file -> file.toString().endsWith(".class")).stream())
        .toList();
  }

  static List<Path> outputs() {
    return modules().stream().map(module -> module.resolve("target/classes")).toList();
  }

  private static Path sources(Path module) {
    return module.resolve("src/main/java");
  }

  private static List<Path> list(Path directory) {
    try (var entries = Files.list(directory)) {
      return entries.sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<Path> walk(Path directory, Predicate<Path> wanted) {
    try (var files = Files.walk(directory)) {
      return files.filter(wanted).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
