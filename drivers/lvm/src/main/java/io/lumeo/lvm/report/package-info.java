/// Parsers for the reports of LVM and device-mapper.
///
/// Start with [LvmReportParser].
package io.lumeo.lvm.report;
