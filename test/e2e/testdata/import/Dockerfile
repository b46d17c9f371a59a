FROM postgres:17-trixie AS postgres
COPY start-postgres /usr/local/bin/
USER postgres
CMD ["start-postgres"]

FROM postgres:17-trixie AS client
RUN mkdir /client && cp /usr/lib/postgresql/17/bin/psql /client && ldd /client/psql | grep -o '/[^ ]*' | xargs cp --parents -Lt /client

FROM busybox:latest AS shop
COPY --from=client /client/ /
COPY shop /www/cgi-bin/shop
RUN printf '#!/bin/sh\ntrap exit TERM; sleep 86400 & wait\n' >/bin/worker && chmod +x /bin/worker && echo ok >/www/index.html
CMD ["sh", "-c", "httpd -p 8000 -h /www && exec worker"]
