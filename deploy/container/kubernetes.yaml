# Two Queen pods on a PostgreSQL of yours, and a runner. See docs/containers.md. Set both images below, then:
#
#     kubectl create secret generic queen --from-literal=JWT_SECRET="$(openssl rand -hex 32)" \
#         --from-literal=QUEEN_DATABASE_URL=postgresql://queen:PASSWORD@HOST/queen
#     kubectl apply -f deploy/container/kubernetes.yaml
#
# Clients need a token: kubectl exec queen-0 -- queenctl token --role read-write
apiVersion: v1
kind: Service
metadata:
  name: queen
spec:
  selector:
    app.kubernetes.io/name: queen
  ports:
    - name: http
      port: 6632
      targetPort: http
---
# Gives each pod a name of its own, for scraping its metrics with a read-only token.
apiVersion: v1
kind: Service
metadata:
  name: queen-pods
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: queen
  ports:
    - name: http
      port: 6632
      targetPort: http
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: queen
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: queen
---
# A StatefulSet, because each pod's spool holds accepted messages and must outlive the pod.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: queen
spec:
  serviceName: queen-pods
  replicas: 2
  podManagementPolicy: Parallel
  # A pod does not start beside pods that are too old for its schema. For such an upgrade, scale to 0 first.
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app.kubernetes.io/name: queen
  template:
    metadata:
      labels:
        app.kubernetes.io/name: queen
    spec:
      automountServiceAccountToken: false
      # Covers the preStop pause and the longest graceful stop, which is under 50 s.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        # Any ids work. On OpenShift, remove these three lines.
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: queen
          image: registry.example.com/queen:latest
          # The pod does not start unless this Secret has a key for tokens, such as JWT_SECRET.
          envFrom:
            - secretRef:
                name: queen
          env:
            - name: QUEEN_LOG_FORMAT
              value: json
            # With the other shared memory, this fits the volume at /dev/shm.
            - name: QUEEN_DEDUP_CACHE_MB
              value: '256'
          ports:
            - name: http
              containerPort: 6632
          # `queen alive` needs no database, so an outage of PostgreSQL restarts no pod.
          startupProbe:
            exec:
              command: [queen, alive]
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 30
          livenessProbe:
            exec:
              command: [queen, alive]
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /health
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 3
          lifecycle:
            # The Service needs a moment to stop sending new connections.
            preStop:
              exec:
                command: [sleep, '5']
          resources:
            requests:
              cpu: '1'
              memory: 1Gi
            limits:
              cpu: '2'
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: spool
              mountPath: /var/lib/queen
            - name: tmp
              mountPath: /tmp
            - name: shm
              mountPath: /dev/shm
      volumes:
        - name: tmp
          emptyDir: {}
        - name: shm
          emptyDir:
            medium: Memory
            sizeLimit: 512Mi
  volumeClaimTemplates:
    - metadata:
        name: spool
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
---
# Posts the jobs of one queue to your application. Set the queue and the URL below, and raise replicas.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: queen-runner
spec:
  replicas: 0
  selector:
    matchLabels:
      app.kubernetes.io/name: queen-runner
  template:
    metadata:
      labels:
        app.kubernetes.io/name: queen-runner
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Running jobs may finish in this time.
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: runner
          image: registry.example.com/queen:latest
          command: [queenctl, work, mail, --concurrency, '10', --post, 'http://app:8080/jobs/mail']
          # For QUEENCTL_TOKEN and QUEENCTL_WORK_SECRET. The runner needs no access to the database.
          envFrom:
            - secretRef:
                name: queen-runner
                optional: true
          env:
            - name: QUEENCTL_URL
              value: http://queen:6632
          resources:
            requests:
              cpu: 100m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
