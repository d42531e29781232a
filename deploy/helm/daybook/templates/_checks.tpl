{{/* Rejects values that would give an insecure or broken cluster. values.schema.json checks types and unknown keys. */}}
{{- define "daybook.check" -}}
{{- $values := .Values }}
{{- if not $values.tls }}
{{- fail "the chart's default values are missing; upgrade with --reset-then-reuse-values instead of --reuse-values" }}
{{- end }}
{{- if gt (len .Release.Name) (ternary 42 45 (empty $values.metadata)) }}
{{- fail "the release name is too long for the names of the pods; use at most 42 characters" }}
{{- end }}

{{- if $values.unsafePlaintext }}
{{- if or $values.tls.certManager.enabled (compact (values $values.tls.secrets)) }}
{{- fail "unsafePlaintext=true turns TLS off, but certificates are configured under `tls`; remove one of them" }}
{{- end }}
{{- range list "zookeeper" "bookie" "proxy" "janitor" }}
{{- if not (dig "unsafe-plaintext" true ((get $values .).settings | default dict)) }}
{{- fail (printf "%s.settings.unsafe-plaintext=false needs TLS; remove unsafePlaintext=true and configure `tls`" .) }}
{{- end }}
{{- end }}
{{- else }}
{{- include "daybook.checkSecrets" . }}
{{- end }}

{{- if and (not $values.metadata) (or $values.externalZooKeeper.tlsSecret $values.externalZooKeeper.unsafePlaintext) }}
{{- fail "externalZooKeeper applies only if `metadata` is the URI of an external ZooKeeper; set it, or remove externalZooKeeper" }}
{{- end }}
{{- if and $values.externalZooKeeper.tlsSecret $values.externalZooKeeper.unsafePlaintext }}
{{- fail "externalZooKeeper has both tlsSecret and unsafePlaintext=true; remove one of them" }}
{{- end }}
{{- if and $values.credentials.secret (contains "?credentials=" $values.metadata) }}
{{- fail "credentials.secret adds ?credentials= to the metadata URI; remove it from `metadata`" }}
{{- end }}
{{- with ($values.archive).serviceAccount }}
{{- if and .annotations (not .create) }}
{{- fail "archive.serviceAccount.annotations apply only to an account that the chart creates; set archive.serviceAccount.create=true, or annotate your own account" }}
{{- end }}
{{- end }}

{{- /* Services, probes and certificates depend on these settings. */}}
{{- range $component, $port := dict "zookeeper" 2181 "bookie" 3181 "proxy" 3180 "janitor" 0 }}
{{- $settings := (get $values $component).settings | default dict }}
{{- if or (ne (int (dig "port" $port $settings)) $port) (ne (int (dig "admin" "port" 8080 $settings)) 8080) }}
{{- fail (printf "the chart's Services and probes need the default ports; remove port and admin.port from %s.settings" $component) }}
{{- end }}
{{- range list "advertised" "id" "servers" }}
{{- if hasKey $settings . }}
{{- fail (printf "the chart sets %s.%s for each pod; remove it from %s.settings" $component . $component) }}
{{- end }}
{{- end }}
{{- end }}
{{- range list "port" "advertised" }}
{{- if hasKey (dig "kafka" dict ($values.proxy.settings | default dict)) . }}
{{- fail (printf "the chart sets proxy.kafka.%s for each pod; remove it from proxy.settings, and use the value proxy.kafka to turn the port on or off" .) }}
{{- end }}
{{- end }}
{{- $external := $values.proxy.kafkaExternal | default dict }}
{{- if hasKey (dig "kafka" dict ($values.proxy.settings | default dict)) "external" }}
{{- fail "the chart sets proxy.kafka.external for each pod; remove it from proxy.settings, and set proxy.kafkaExternal.domain" }}
{{- end }}
{{- if and $external.domain (or $values.unsafePlaintext (not $values.proxy.kafka)) }}
{{- fail "proxy.kafkaExternal needs TLS and proxy.kafka=true; configure both, or remove its domain" }}
{{- end }}
{{- if and (not $external.domain) (or $external.annotations $external.sourceRanges) }}
{{- fail "proxy.kafkaExternal has no effect without a domain; set proxy.kafkaExternal.domain" }}
{{- end }}
{{- if and $values.bookie.zoneAware (regexMatch "(^|,) *zone *=" (toString (get ($values.bookie.settings | default dict) "labels"))) }}
{{- fail "bookie.zoneAware sets the zone of each bookie; remove the zone from bookie.settings.labels" }}
{{- end }}
{{- if and $values.bookie.zoneAware (hasKey ($values.client.settings | default dict) "zone") }}
{{- fail "bookie.zoneAware sets the zone of each proxy and janitor; remove the zone from client.settings" }}
{{- end }}

{{- /* During a rolling update to another size, the old and the new members could each form a quorum. */}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "daybook.name" (list . "zookeeper")) }}
{{- $members := dig "metadata" "annotations" "daybook.io/members" "" . }}
{{- if and $members (not $values.metadata) (ne $members (toString $values.zookeeper.replicas)) }}
{{- fail (printf "the ensemble has %s members, and resizing it could lose metadata; set zookeeper.replicas=%s, and see docs/operate/kubernetes.md" $members $members) }}
{{- end }}
{{- end }}
{{- end }}

{{/* Lists all missing Secrets in one message. */}}
{{- define "daybook.checkSecrets" -}}
{{- $values := .Values }}
{{- $missing := list }}
{{- $certificates := list }}
{{- range append (include "daybook.servers" . | splitList " ") "admin" }}
{{- if not (or $values.tls.certManager.enabled (get $values.tls.secrets .)) }}
{{- $certificates = append $certificates (print "tls.secrets." .) }}
{{- end }}
{{- end }}
{{- if $certificates }}
{{- $missing = append $missing (printf "certificates: set tls.certManager.enabled=true, or name Secrets with tls.crt, tls.key and ca.crt in %s" (join ", " $certificates)) }}
{{- end }}
{{- $proxy := $values.proxy.settings | default dict }}
{{- $provider := or (dig "tokens" "issuer" "" $proxy) (dig "tokens" "jwks-url" "" $proxy) (dig "tokens" "keys" "" $proxy) }}
{{- if and $values.proxy.replicas (not (or $values.tokens.secret $provider (and $values.proxy.kafka (dig "kafka" "sasl" false $proxy)) (eq (dig "tls" "clients" "" $proxy) "required"))) }}
{{- $missing = append $missing "authentication at the proxies: set tokens.secret, proxy.settings.tokens.issuer, proxy.settings.kafka.sasl=true, or proxy.settings.tls.clients=required" }}
{{- end }}
{{- if not (or $values.metadata $values.credentials.secret) }}
{{- $missing = append $missing "the ZooKeeper password: set credentials.secret to a Secret with the line USER:PASSWORD" }}
{{- end }}
{{- if $missing }}
{{- fail (printf "a secure cluster needs these values (see docs/operate/kubernetes.md):\n- %s\nTo run without TLS, or to upgrade a release that does, set unsafePlaintext=true." (join "\n- " $missing)) }}
{{- end }}
{{- end }}
