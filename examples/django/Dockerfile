FROM python:3.13-slim
WORKDIR /app
COPY requirements.txt .
RUN pip install --no-cache-dir -r requirements.txt
COPY guestbook/ guestbook/
USER 1000
ENV DJANGO_SETTINGS_MODULE=guestbook.settings
EXPOSE 8000
CMD ["gunicorn", "--bind", ":8000", "guestbook.wsgi"]
