/// Parsers for the reports of LVM and device-mapper.
package io.lumeo.lvm.report;
