package io.lumeo.service.local;

import io.lumeo.block.StorageException;
import io.lumeo.certificates.NbdServerDirectory;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.ForwardingMonitoring;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.NbdCertificateCheck;
import io.lumeo.storage.health.RemedyAdvisor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.function.Function;

/// A pool whose health check includes the NBD server certificate in its directory.
final class CertificateCheckingSystem extends ForwardingStorageSystem {
  private static final String SUBJECT = "the server";

  private final NbdServerDirectory certificates;

  CertificateCheckingSystem(StorageSystem pool, Path directory) {
    super(pool);
    this.certificates = NbdServerDirectory.in(directory);
  }

  @Override
  public SystemMonitoring monitoring() {
    return new ForwardingMonitoring(system) {
      @Override
      public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
          throws StorageException {
        var result = super.diagnose(advisors);
        var problems = new ArrayList<>(result.problems());
        try {
          certificates
              .externalCertificateExpiry()
              .flatMap(expires ->
                  NbdCertificateCheck.ofServer(SUBJECT, expires, result.inventory().takenAt()))
              .ifPresent(problems::add);
        } catch (IOException e) {
          problems.add(
              Problem.of(
                      ProblemCode.NBD_CERTIFICATE_EXPIRING,
                      "",
                      "cannot check the NBD certificate: " + e.getMessage())
                  .withSubject(SUBJECT, ""));
        }
        return new HealthCheckResult(result.inventory(), problems, result.exemptions());
      }
    };
  }
}
