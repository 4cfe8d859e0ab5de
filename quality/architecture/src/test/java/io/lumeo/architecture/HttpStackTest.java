package io.lumeo.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

/// There is one HTTP server and one HTTP client, both in `io.lumeo.http`.
@Slow
class HttpStackTest {
  private static final String HTTP = "io.lumeo.http..";

  @Test
  void onlyTheHttpModuleUsesHelidon() {
    noClasses()
        .that()
        .resideOutsideOfPackage(HTTP)
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.helidon..")
        .check(ProductionCode.classes());
  }

  @Test
  void onlyOneClassUsesApacheHttpClient() {
    noClasses()
        .that()
        .haveNameNotMatching("io\\.lumeo\\.http\\..*HttpClient(\\$.*)?")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.apache.hc..")
        .check(ProductionCode.classes());
  }

  @Test
  void theProductUsesNeitherServerNorClientOfTheJdk() {
    noClasses()
        .that()
        .resideOutsideOfPackages("io.lumeo.testing..", "io.lumeo.benchmarks..")
        .should()
        .dependOnClassesThat()
        .haveNameMatching(
            "(com\\.sun\\.net\\.httpserver|java\\.net\\.http)\\..*|java.*URLConnection")
        .check(ProductionCode.classes());
  }

  /// The benchmarks' client is minimal, because it shares the CPUs with the servers that it
  /// measures.
  @Test
  void noOtherClassWritesOrParsesTheProtocol() throws IOException {
    var files = new ArrayList<String>();
    for (var file : ProductionCode.sourceFiles()) {
      if (Files.readString(file).contains("HTTP/1.")) {
        files.add(file.getFileName().toString());
      }
    }
    assertThat(files)
        .containsExactlyInAnyOrder(
            "HttpServer.java", "HelidonConnectionAdapter.java", "S3BenchmarkClient.java");
  }

  @Test
  void routesErrorsAuthenticationAndOpenApiExistOnce() {
    classes()
        .that()
        .haveNameMatching(
            ".*\\.(ApiRoute|ErrorResponse|RequestAuthenticator|OpenApiGenerator|SlowRequestLog|HelidonHandlerAdapter|HttpRequestBody)")
        .should()
        .resideInAPackage(HTTP)
        .check(ProductionCode.classes());
  }
}
